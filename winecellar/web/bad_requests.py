"""Answers bad requests. A visitor who came by another host name gets a link to the site's own address."""

from __future__ import annotations

import structlog
from django.conf import settings
from django.core.exceptions import DisallowedHost
from django.http import HttpRequest, HttpResponse, HttpResponseBadRequest
from django.template.loader import render_to_string
from django.views import defaults

log = structlog.get_logger(__name__)
LONGEST_HOST = 100  # characters in the log
HINT = "The site answers at SITE_URL. If you opened that address, the proxy must pass on the Host header."


def bad_request(request: HttpRequest, exception: Exception) -> HttpResponse:
    if isinstance(exception, DisallowedHost):
        log.warning("request.wrong_host", host=request.headers.get("Host", "")[:LONGEST_HOST], hint=HINT)
        if settings.SITE_URL:
            # The page gets nothing of the request, whose host and path anybody can choose.
            return HttpResponseBadRequest(render_to_string("wrong_host.html", {"site_url": settings.SITE_URL}))
    return defaults.bad_request(request, exception)
