hosts:
  web1: { address: 203.0.113.11, user: root }

vars:
  caddy: { domain: gallery.example.com }
  docker: { compose: true }
  firewall: { public: true, publicPorts: [80, 443] }
  backup:
    s3: { url: https://s3.example.com/backups, region: fsn1, accessKey: EXAMPLEKEY }
    volumes:
      db: { path: /var/lib/docker/volumes/gallery_db/_data, recipe: postgres }
      uploads: { path: /srv/gallery/uploads }
