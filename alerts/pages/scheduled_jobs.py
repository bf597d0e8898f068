"""Emails users about missing bottles, ends bottles without alerts, and makes pages of earlier releases private."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta

from django.conf import settings
from django.db import transaction
from django.db.models import Exists, OuterRef

from alerts.email.eligibility import gets_alert_emails
from alerts.models import Alert, PageRequest
from alerts.pages import upkeep
from jobs.lib import database
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run
from pricing.following.pasted import cleanup, old_pages, prices, publishing
from pricing.following.pasted.services import lock_page
from pricing.models import FollowedBottle, Listing, PriceSource
from winecellar.accounts import services as accounts

AT_ONCE = 20
FIRST_ALERT_WITHIN = timedelta(minutes=5)  # of a page's first reading


def run(job: Run) -> None:
    chunks = Chunks(job)
    chunks.repeat(lambda: adopt_old_pages(now=database.now()), of="pages made private")
    chunks.repeat(lambda: notify_of_missing(now=database.now()), of="people notified")


def notify_of_missing(*, now: datetime) -> int:
    """Sends one email for each bottle that has been missing for PAGE_MISSING_NOTICE."""
    due = FollowedBottle.objects.filter(missing_since__lt=now - settings.PAGE_MISSING_NOTICE, missing_emailed_at=None)
    found = list(due.select_for_update(skip_locked=True).order_by("pk")[:AT_ONCE])
    for followed in found:
        FollowedBottle.objects.filter(pk=followed.pk).update(missing_emailed_at=now)
        wine = prices.wine_of(followed)
        alerts = Alert.live.filter(gets_alert_emails("user"), user=followed.user_id, wine=wine)
        if wine and alerts.exclude(state=Alert.State.PAUSED).exclude(expires_at__lte=now).exists():
            host, reason = followed.host.host, followed.missing_reason
            accounts.notify_of_missing_bottle(
                user_id=followed.user_id, wine=wine.display_name, host=host, reason=reason
            )
    return len(found)


@transaction.atomic
def stop_unwatched_pages(*, now: datetime) -> int:
    """Ends some bottles whose wines have no alerts, and then what they leave behind. Returns how many of either."""
    alerts = Alert.objects.exclude(deleted_at__lte=now - settings.ALERT_UNDO)
    listings = Listing.objects.filter(merchant=OuterRef("source__merchant"), source_id=OuterRef("listing_id"))
    unwatched = FollowedBottle.objects.filter(
        ~Exists(alerts.filter(wine=OuterRef("private_wine"))),
        ~Exists(listings.filter(Exists(alerts.filter(wine=OuterRef("wine"))))),
    )
    found = list(unwatched.values_list("source", "pk").order_by("source", "pk")[:AT_ONCE])
    for source_id, pk in found:
        lock_page(source_id)
        for followed in unwatched.filter(pk=pk):
            publishing.end(followed, now=now)
    return len(found) or cleanup.end_leftovers(now=now)


@transaction.atomic
def adopt_old_pages(*, now: datetime) -> int:
    """Makes the published pages of one wine private. Returns their number."""
    first = old_pages.old_listings().first()
    if first is None:
        return 0
    wine = first.wine
    listings = list(old_pages.old_listings().filter(wine=wine)) if wine else [first]
    pages = [old_pages.page_of(listing) for listing in listings]
    is_only_source = wine is not None and old_pages.came_from_pages(wine, [page for page in pages if page])
    # As they are now: taking a listing from its wine resets the alerts that its price has met.
    alerts = list(Alert.live.filter(wine=wine).order_by("pk"))
    has_moved: set[int] = set()
    for listing, page in zip(listings, pages, strict=True):
        user_ids = _find_pasters(page, alerts, is_only_source=is_only_source) if page else []
        for followed in old_pages.make_private(listing, user_ids, now=now):
            own = [alert for alert in alerts if alert.user_id == followed.user_id]
            upkeep.give_alerts(followed, own, keeps_originals=not is_only_source or followed.user_id in has_moved)
            has_moved.add(followed.user_id)
            FollowedBottle.objects.filter(pk=followed.pk).update(wants_other_shops=is_only_source)
    if wine and is_only_source:
        old_pages.unlist(wine, now=now)
    return len(listings)


def _find_pasters(page: PriceSource, alerts: Sequence[Alert], *, is_only_source: bool) -> list[int]:
    """Requests are kept for only four days. After that, only an alert's time or shop ties it to the page."""
    requests = set(PageRequest.objects.filter(source=page).values_list("user", flat=True))
    since = page.followed_at or page.created_at

    def is_for_page(alert: Alert) -> bool:
        is_in_time = since <= alert.created_at and (is_only_source or alert.created_at < since + FIRST_ALERT_WITHIN)
        return alert.user_id in requests or alert.merchant_id == page.merchant_id or is_in_time

    return sorted({alert.user_id for alert in alerts if is_for_page(alert)})
