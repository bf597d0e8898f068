"""Serves the metrics to Prometheus."""

import secrets

from django.contrib.auth.decorators import login_not_required
from django.db import Error, transaction
from django.http import HttpRequest, HttpResponse
from prometheus_client import CONTENT_TYPE_LATEST

from jobs.conf import settings
from jobs.incidents import prometheus
from jobs.incidents.snapshot import read_metrics
from jobs.lib import database


@login_not_required
@transaction.non_atomic_requests
def metrics(request: HttpRequest) -> HttpResponse:
    """Returns the metrics to clients that send METRICS_TOKEN as a bearer token.

    Without that setting, nobody gets them.
    """
    if not settings.METRICS_TOKEN:
        return HttpResponse(status=404)
    scheme, _, token = request.headers.get("Authorization", "").partition(" ")
    is_valid = secrets.compare_digest(token.strip().encode(), settings.METRICS_TOKEN.encode())
    if scheme.lower() != "bearer" or not is_valid:
        return HttpResponse(status=401, headers={"WWW-Authenticate": 'Bearer realm="metrics"'})
    return metrics_response()


def metrics_response() -> HttpResponse:
    """Returns the metrics. The caller has checked who asks."""
    try:
        body = prometheus.render_metrics(read_metrics(database.now()))
    except Error:
        return HttpResponse("database-away\n", status=503, content_type="text/plain; charset=utf-8")
    return HttpResponse(body, content_type=CONTENT_TYPE_LATEST)
