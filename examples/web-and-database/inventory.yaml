groups:
  web: [web-1, web-2]
  db: [db-1]

vars:
  app: { repo: "https://git.example.com/shop.git", ref: v1 }

hosts:
  web-1: { address: 203.0.113.11 }
  web-2: { address: 203.0.113.12 }
  db-1: { address: 203.0.113.13 }
