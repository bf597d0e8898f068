# The parts of compose.yaml that depend on whether .env sets DOMAIN. Do not start this file by itself.
services:
  # Without DOMAIN, browsers or your own proxy connect to the site's port, and Caddy does not start.
  site:
    ports: ["${SITE_PORT:-8000}:8000"]
  proxy:
    profiles: [unused]

  # With DOMAIN, only Caddy can reach the site.
  site-with-domain:
    environment:
      ALLOWED_HOSTS: ${ALLOWED_HOSTS:-${DOMAIN:-}}
      BEHIND_TLS_PROXY: ${BEHIND_TLS_PROXY:-true}
      TRUSTED_PROXY_COUNT: ${TRUSTED_PROXY_COUNT:-1}
  proxy-with-domain:
    ports: ["80:80", "443:443"]
