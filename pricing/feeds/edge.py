"""Provides the released name `answered`, for a site's own views."""

from collections.abc import Callable

from django.http import HttpRequest, HttpResponse

from jobs.lib import deprecation
from pricing.feeds.idempotency import Answer
from pricing.feeds.views.base import feed_view, get_request_id


def answered(request: HttpRequest, work: Callable[[str], Answer], *, status: int = 202) -> HttpResponse:
    """Calls `work` with the request's id, and returns the response for its answer or error."""
    deprecation.warn("pricing.feeds.edge.answered", "pricing.feeds.views.base.feed_view")
    view = feed_view(request.method or "", status=status)(lambda request: work(get_request_id(request)))
    return view(request)
