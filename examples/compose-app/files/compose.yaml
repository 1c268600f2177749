services:
  db:
    image: postgres:17
    restart: unless-stopped
    environment:
      POSTGRES_USER: gallery
      POSTGRES_PASSWORD: ${DB_PASSWORD}
    volumes: [db:/var/lib/postgresql/data]
    healthcheck:
      # over TCP, because the image's first start runs a temporary server on the socket
      test: [CMD, pg_isready, --host, 127.0.0.1, --username, gallery]
      interval: 5s
      start_period: 2m

  app:
    build: app
    restart: unless-stopped
    init: true
    depends_on:
      db: { condition: service_healthy }
    environment:
      PGHOST: db
      PGUSER: gallery
      PGPASSWORD: ${DB_PASSWORD}
    # only Caddy connects
    ports: ["127.0.0.1:8080:8080"]
    volumes: [./uploads:/uploads]
    healthcheck:
      test: [CMD, python3, -c, "import urllib.request; urllib.request.urlopen('http://127.0.0.1:8080/')"]
      interval: 15s
      start_period: 1m

volumes:
  db:
