"""Emails users about missing bottles, ends bottles without alerts, and deletes what they leave behind."""

from __future__ import annotations

from datetime import datetime

from django.conf import settings
from django.db import transaction
from django.db.models import Exists, OuterRef

from alerts.cover.wines import select_wines_of
from alerts.eligibility import gets_alert_emails
from alerts.models import Alert, PageRequest
from jobs.downtime.running_time import read_downtimes
from jobs.lib import database
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run
from pricing.following.pasted import cleanup, prices, publishing
from pricing.following.pasted.services import lock_page
from pricing.models import FollowedBottle, Listing, Wine
from winecellar.accounts import services as accounts

AT_ONCE = 20


def run(job: Run) -> None:
    chunks = Chunks(job)
    chunks.repeat(lambda: notify_of_missing(now=database.now()), of="people notified")
    chunks.repeat(lambda: _end_leftovers(database.now()), of="leftovers removed")


def notify_of_missing(*, now: datetime) -> int:
    """Sends one email for each bottle that has been missing for PAGE_MISSING_NOTICE, without downtimes."""
    long_ago = read_downtimes().before(now, settings.PAGE_MISSING_NOTICE)
    due = FollowedBottle.objects.filter(missing_since__lt=long_ago, missing_emailed_at=None)
    found = list(due.select_for_update(skip_locked=True).order_by("pk")[:AT_ONCE])
    for followed in found:
        FollowedBottle.objects.filter(pk=followed.pk).update(missing_emailed_at=now)
        wine = prices.wine_of(followed)
        alerts = Alert.live.filter(gets_alert_emails("user"), user=followed.user_id)
        watched = select_wines_of(alerts.exclude(state=Alert.State.PAUSED).exclude(expires_at__lte=now))
        if wine and Wine.objects.filter(pk=wine.pk, pk__in=watched).exists():
            host, reason = followed.host.host, followed.missing_reason
            accounts.notify_of_missing_bottle(
                user_id=followed.user_id, wine=wine.display_name, host=host, reason=reason
            )
    return len(found)


@transaction.atomic
def stop_unwatched_pages(*, now: datetime) -> int:
    """Ends some bottles whose wines have no alerts, and then what they leave behind. Returns how many of either.

    Searches do not count: a broad one would keep every page for ever.
    """
    restorable_from = read_downtimes().before(now, settings.ALERT_UNDO)
    watched = select_wines_of(Alert.objects.exclude(deleted_at__lte=restorable_from))
    listings = Listing.objects.filter(merchant=OuterRef("source__merchant"), source_id=OuterRef("listing_id"))
    unwatched = FollowedBottle.objects.filter(
        ~Exists(Wine.objects.filter(pk=OuterRef("private_wine"), pk__in=watched)),
        ~Exists(listings.filter(wine__in=watched)),
    )
    found = list(unwatched.values_list("source", "pk").order_by("source", "pk")[:AT_ONCE])
    for source_id, pk in found:
        lock_page(source_id)
        for followed in unwatched.filter(pk=pk):
            publishing.end(followed, now=now)
    return len(found) or _end_leftovers(now)


def _end_leftovers(now: datetime) -> int:
    return cleanup.end_leftovers(requested_pages=PageRequest.objects.values("source"), now=now)
