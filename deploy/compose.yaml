# The site, its Postgres and a TLS proxy. docs/hosting/container.md says how to start them.
name: winecellar
x-logging: &logging  # 200 MB at most for each container
  driver: json-file
  options: {max-size: 20m, max-file: "10"}
services:
  site:
    image: winecellar
    build:
      context: ..
      dockerfile: Containerfile
      args:
        LABELS: ${LABELS:-false}
    environment:
      SECRET_KEY: ${SECRET_KEY:?}
      SITE_URL: https://${DOMAIN:?}
      ALLOWED_HOSTS: ${DOMAIN}
      DATABASE_URL: postgres://winecellar:${DATABASE_PASSWORD:?}@database/winecellar
      EMAIL_URL: ${EMAIL_URL:?}
      MAIL_FROM: Winecellar <${EMAIL:?}>
      ALARM_MAIL_TO: ${EMAIL}
      BEHIND_TLS_PROXY: "true"
      TRUSTED_PROXY_COUNT: "1"
      NIGHTLY_BACKUP: ${NIGHTLY_BACKUP:-true}
      BACKUPS_KEPT: ${BACKUPS_KEPT:-14}
      DATABASE_DISK: /var/lib/winecellar  # the engine keeps all volumes on one disk
    volumes: ["backups:/var/lib/winecellar"]
    depends_on:
      database:
        condition: service_healthy
    init: true
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    stop_grace_period: 90s
    restart: unless-stopped
    logging: *logging

  database:
    image: postgres:15  # another major version cannot read this volume: docs/hosting/container.md
    environment:
      POSTGRES_USER: winecellar
      POSTGRES_PASSWORD: ${DATABASE_PASSWORD}
    volumes: ["database:/var/lib/postgresql/data"]
    healthcheck:
      test: [CMD, pg_isready, --username=winecellar, --host=127.0.0.1]
      interval: 5s
      retries: 20
    restart: unless-stopped
    logging: *logging

  proxy:
    image: caddy:2
    command: [caddy, reverse-proxy, --from, "${DOMAIN}", --to, "site:8000"]
    ports: ["80:80", "443:443"]
    volumes: ["certificates:/data"]
    depends_on: [site]
    restart: unless-stopped
    logging: *logging

volumes:
  backups:
  certificates:
  database:
