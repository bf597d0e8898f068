"""Serves the endpoints for catalogue files and their reports."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime

from django.conf import settings
from django.http import HttpRequest
from django.http.request import UnreadablePostError
from django.urls import reverse
from django.utils import timezone

from pricing.catalogues import files
from pricing.catalogues.reports import report
from pricing.feeds import arrivals
from pricing.feeds.authentication import authenticate
from pricing.feeds.errors import FeedError
from pricing.feeds.idempotency import Answer
from pricing.feeds.views.base import check_length, check_media_type, feed_view
from pricing.models import CatalogueFile
from pricing.times import parse_time

FILE_MEDIA_TYPES = (
    *("text/csv", "text/tab-separated-values", "text/plain", "application/xml", "text/xml", "application/rss+xml"),
    *("application/atom+xml", "application/gzip", "application/x-gzip", "application/octet-stream"),
    "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
)
LONGEST_FILE_NAME = 200
IMPORT_FAILED = "The import stopped because of an error on our side. Please send the file again later."


@feed_view("PUT", "POST")
def upload_catalogue(request: HttpRequest) -> Answer:
    """Stores a catalogue file and queues its import."""
    now = timezone.now()
    length = check_length(request, limit=settings.CATALOGUE_MAX_BYTES)
    merchant, _ = authenticate(request, None, length, now)
    with arrivals.counting_refusal(merchant, now):
        check_media_type(request, {}, allowed=FILE_MEDIA_TYPES, any_charset=True)
        file = files.receive(
            merchant=merchant,
            name=_file_name(request),
            data=_read_chunks(request, length),
            as_of=_prices_at(request, now),
            send=True,
            by="feed key",
            now=now,
            charset=(request.content_params or {}).get("charset", ""),
        )
    arrivals.forget_refusals(merchant=merchant)
    report_url = request.build_absolute_uri(reverse("feed-catalogue", args=[file.pk]))
    return {"id": file.pk, "status": file.status, "sha256": file.sha256, "report": report_url}


@feed_view("GET", "HEAD", status=200)
def catalogue_report(request: HttpRequest, file_id: str) -> Answer:
    """Returns the current import report of a file."""
    merchant, _ = authenticate(request, None, 0, timezone.now())
    file = CatalogueFile.objects.filter(pk=int(file_id), merchant=merchant).first()
    if file is None:
        raise FeedError(404, "unknown_file", "There is no file with this ID, or its report has been deleted.")
    answer = report.as_json(file)
    if files.find_import_failure(file):  # senders ask until the status is `done` or `refused`
        answer |= {"status": CatalogueFile.Status.REFUSED, "error": IMPORT_FAILED}
    return answer


def _file_name(request: HttpRequest) -> str:
    name = request.GET.get("name", "").strip()
    if len(name) > LONGEST_FILE_NAME or not name.isprintable():
        message = f"Use a file name of at most {LONGEST_FILE_NAME} printable characters."
        raise FeedError(422, "invalid_name", message, field="name")
    return name or "catalogue"


def _prices_at(request: HttpRequest, now: datetime) -> datetime:
    """Returns the time of the prices; now, if the URL does not have it."""
    text = request.GET.get("as_of")
    if text is None:
        return now
    try:
        as_of = parse_time(text.replace(" ", "+"))  # a plus sign in a URL is a space
    except ValueError:
        message = "Write `as_of` with its time zone, such as 2030-05-17T09:30:00Z."
        raise FeedError(422, "invalid_time", message, field="as_of") from None
    if as_of > now + settings.FEED_CLOCK_TOLERANCE or as_of.year < settings.FEED_EARLIEST:
        raise FeedError(
            422, "time_out_of_range", f"`as_of` is in the future or before {settings.FEED_EARLIEST}.", field="as_of"
        )
    return as_of


def _read_chunks(request: HttpRequest, length: int) -> Iterator[bytes]:
    remaining = length
    while remaining:
        try:
            chunk = request.read(min(remaining, settings.CATALOGUE_PIECE_BYTES))
        except UnreadablePostError:
            chunk = b""
        if not chunk:
            raise FeedError(400, "incomplete_body", "The body is shorter than its Content-Length. Send the file again.")
        remaining -= len(chunk)
        yield chunk
