"""Checks the site's address."""

from __future__ import annotations

from collections.abc import Iterator

from django.conf import settings
from django.http.request import validate_host

from winecellar.config.parsers import HOST
from winecellar.config.site_address import host_of, is_private
from winecellar.deployment.doctor.finding import Finding, fail, note, ok, warn


def check_site_url() -> Iterator[Finding]:
    if not settings.PRODUCTION:
        yield ok("site-url", f"{settings.SITE_URL}, which is fine in development")
        return
    host, has_problem = host_of(settings.SITE_URL) or "cellar.example", False
    if not settings.SITE_URL:
        has_problem = True
        remedy = "Set it, for example SITE_URL=https://cellar.example"
        yield fail("site-url", "SITE_URL is not set, so links in emails do not work.", remedy)
    if not validate_host(host, settings.ALLOWED_HOSTS):
        has_problem = True
        remedy = f"Set ALLOWED_HOSTS={','.join([*filter(HOST.fullmatch, settings.ALLOWED_HOSTS), host])}"
        yield fail("site-url", f"ALLOWED_HOSTS does not contain {host}, so every page there answers 400.", remedy)
    for entry in settings.ALLOWED_HOSTS:
        if not HOST.fullmatch(entry):
            has_problem = True
            remedy = "Write the host alone in ALLOWED_HOSTS, or .cellar.example for all subdomains."
            yield warn("site-url", f"ALLOWED_HOSTS has an entry that no request matches: {entry}.", remedy)
    if settings.SITE_URL.startswith("http://"):
        has_problem = True
        yield _describe_plain_http(host)
    if not has_problem:
        yield ok("site-url", settings.SITE_URL)


def _describe_plain_http(host: str) -> Finding:
    remedy = "Serve the site through a proxy with TLS, and set SITE_URL to its https:// address."
    if settings.HTTPS_REQUIRED:
        return warn("site-url", "SITE_URL begins with http://, so links in emails can be intercepted.", remedy)
    if is_private(host):
        return note("site-url", f"{settings.SITE_URL} is not encrypted, so use it only in your own network.", remedy)
    return warn("site-url", f"{settings.SITE_URL} is not encrypted, so passwords can be intercepted.", remedy)
