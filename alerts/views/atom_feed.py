"""Serves a person's notifications as an Atom feed. Its secret link is the only credential; others get a 404.

An entry keeps its id. Readers that have the newest entry get a 304.
"""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from urllib.parse import urlsplit

from django.conf import settings
from django.http import Http404, HttpRequest, HttpResponse
from django.urls import reverse
from django.utils.cache import get_conditional_response
from django.utils.feedgenerator import Atom1Feed
from django.utils.html import escape
from django.utils.http import http_date, quote_etag
from django.views.decorators.http import require_safe

from alerts import labels
from alerts.deliver.channels.services import hash_token
from alerts.labels import alert_url, headline, wine_url
from alerts.models import AtomFeed, Notification
from pricing.regions.formats import written_for
from security import rate_limits

MEDIA_TYPE = "application/atom+xml; charset=utf-8"
RETRY_AFTER_SECONDS = 600
LAYOUT = "3"  # part of the ETag: change it with the text of the entries


@require_safe
def atom_feed(request: HttpRequest, key: str) -> HttpResponse:
    response = _rate_limit(request, key) or _respond(request, key)
    response["X-Robots-Tag"] = "noindex, nofollow"
    response["Cache-Control"] = "private, no-cache"
    response["Referrer-Policy"] = "no-referrer"
    return response


def _rate_limit(request: HttpRequest, key: str) -> HttpResponse | None:
    """Returns a 429 if there were too many requests, also for unknown links, so that guessing is limited too."""
    rates = {"atom": settings.ATOM_RATES}
    if rate_limits.consume(request, app="alerts", action="atom", key=key, rates=rates):
        return None
    response = HttpResponse(
        "Too many requests. Try again later.\n", status=429, content_type="text/plain; charset=utf-8"
    )
    response["Retry-After"] = str(RETRY_AFTER_SECONDS)
    return response


def _respond(request: HttpRequest, key: str) -> HttpResponse:
    feed = AtomFeed.objects.filter(token_sha256=hash_token(key), paused_at=None, user__is_active=True).first()
    if feed is None:
        raise Http404("No feed at this address")
    entries = list(
        Notification.objects.filter(alert__user_id=feed.user_id, withdrawn=False)
        .select_related("alert__wine", "vintage")
        .order_by("-created_at", "-id")[: settings.ATOM_ENTRIES]
    )
    etag = _etag(feed, entries)
    changed = max([entry.created_at for entry in entries], default=feed.created_at)
    response = get_conditional_response(request, etag=etag, last_modified=int(changed.timestamp()))
    if response is None:
        with written_for(""):  # the same for every feed reader
            response = HttpResponse(_document(request, entries), content_type=MEDIA_TYPE)
    assert isinstance(response, HttpResponse)
    response["ETag"] = etag
    response["Last-Modified"] = http_date(changed.timestamp())
    return response


def _etag(feed: AtomFeed, entries: Sequence[Notification]) -> str:
    """Returns a hash of the entries' ids and prices, which is all that can change."""
    ids = ",".join([LAYOUT, str(feed.pk), *(f"{entry.event_id}:{entry.pk}:{entry.new_price}" for entry in entries)])
    return quote_etag(hashlib.sha256(ids.encode()).hexdigest()[:32])


def _document(request: HttpRequest, entries: Sequence[Notification]) -> str:
    feed = Atom1Feed(
        title="Winecellar: my alerts",
        link=settings.SITE_URL + reverse("notifications"),
        feed_url=settings.SITE_URL + request.path,
        feed_guid=f"tag:{_authority()}:alerts",
        description="",
        subtitle=labels.FEED_SUBTITLE,
        language="en",
        author_name="Winecellar",
    )
    for entry in entries:
        feed.add_item(
            title=headline(entry),
            link=wine_url(entry),
            description=escape(f"{headline(entry)}. The alert: {alert_url(entry)}"),  # Atom1Feed writes it as HTML
            unique_id=f"tag:{_authority()}:alert/{entry.alert_id}/{entry.event_id}",
            pubdate=entry.created_at,
            updateddate=entry.created_at,
        )
    return str(feed.writeString("utf-8"))


def _authority() -> str:
    """Returns the authority of tag URIs (RFC 4151)."""
    return f"{urlsplit(settings.SITE_URL).hostname or 'localhost'},2026"
