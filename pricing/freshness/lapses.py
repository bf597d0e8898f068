"""Ends the offers of shops that we no longer read, and of merchants that have fallen silent: a scheduled job.

Such an offer has lapsed. It stops counting like one that has sold out, but nobody is told that it has sold out, and its
return is no news. Time in which the site was off counts against no merchant, and against no shop that we try to read.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from typing import Any

import structlog
from django.conf import settings
from django.db import transaction
from django.db.models import Exists, Max, OuterRef, Q, QuerySet, Subquery
from django.db.models.functions import Coalesce, Greatest
from django.utils import timezone

from jobs.downtime.running_time import read_downtimes
from jobs.scheduler.job import Run
from pricing import callbacks
from pricing.following.sources.checks import sends_price_lists
from pricing.following.sources.retries import has_failed_too_long
from pricing.models import (
    AnyOffer,
    CatalogueFile,
    Listing,
    Merchant,
    PastedPage,
    PriceSource,
    ShopRhythm,
    SigningSecret,
)
from pricing.offers.services import lapse_offers

log = structlog.get_logger(__name__)
# `why` in the events
SHOP_UNREADABLE = "the shop could not be read"
SHOP_PAUSED = "the shop is paused"
MERCHANT_SILENT = "the merchant has sent nothing"
ENDED_BY_OPERATOR = "an operator has ended the merchant’s offers"
WINES_AT_ONCE = 1_000


def end_unconfirmed_offers(run: Run) -> None:
    now = timezone.now()
    ended = 0
    for merchant, why in _find_unread_shops(now):
        ended += _lapse(run, merchant, seen_before=now - settings.SOURCE_GRACE_PERIOD, why=why)
        run.progress(ended)

    # The warning comes after half of the limit, and the other half counts from the warning.
    half_limit_ago = read_downtimes().before(now, settings.MERCHANT_SILENCE_LIMIT / 2)
    for merchant in senders_with_offers().filter(heard_at__lte=half_limit_ago):
        if not is_warned(merchant):
            _warn(run, merchant, now)
        elif merchant.silence_warned_at <= half_limit_ago:
            ended += _lapse(run, merchant, seen_before=merchant.silence_warned_at, why=MERCHANT_SILENT)
            run.progress(ended)


def end_all_offers(*, merchant: Merchant, now: datetime) -> int:
    """Lets all offers of a merchant lapse, until it sends their prices again. Returns their number."""
    with transaction.atomic():
        priced = Listing.objects.filter(merchant=merchant, price__isnull=False)
        locked = list(priced.select_for_update().order_by("source_id").values_list("pk", flat=True))
        Listing.objects.filter(pk__in=locked).update(price=None, price_digest=None)
        wine_ids = AnyOffer.objects.filter(merchant=merchant, withdrawn_at=None).values_list("wine_id", flat=True)
        return lapse_offers(merchant=merchant, wine_ids=wine_ids, seen_before=now, why=ENDED_BY_OPERATOR, now=now)


def senders_with_offers() -> QuerySet[Any]:
    """Returns the merchants with current offers, with `heard_at`: when any of their prices last arrived.

    A shop of which we only read pasted pages is left out.
    """
    own = OuterRef("pk")
    requests = ShopRhythm.objects.filter(merchant=own).order_by("-last_at").values("last_at")
    imported = CatalogueFile.objects.filter(merchant=own, status=CatalogueFile.Status.DONE)
    lists = imported.order_by("-received_at").values("received_at")
    offers = AnyOffer.objects.filter(merchant=own, withdrawn_at=None)
    last_offer = offers.values("merchant").annotate(at=Greatest(Max("seen_at"), Max("updated_at"))).values("at")
    arrived_at = Greatest(Subquery(requests[:1]), Subquery(lists[:1]))
    merchants = Merchant.objects.annotate(arrived_at=arrived_at, heard_at=Coalesce(arrived_at, Subquery(last_offer)))
    has_pages = Exists(PastedPage.objects.filter(merchant=own))
    return merchants.filter(Exists(offers)).exclude(has_pages, arrived_at=None)


def is_warned(merchant: Any) -> bool:
    """Returns whether a merchant of `senders_with_offers` has sent nothing since we warned it."""
    return merchant.silence_warned_at is not None and merchant.silence_warned_at > merchant.heard_at


def _find_unread_shops(now: datetime) -> Iterator[tuple[Merchant, str]]:
    """Yields the shops that are paused or keep failing, with the reason. Leaves out those that send their prices."""
    followed = PriceSource.shops.filter(followed_at__isnull=False, stopped_at=None)
    unread = followed.filter(Q(paused_at__isnull=False) | Q(failures__gt=0))
    recent = ShopRhythm.objects.filter(merchant=OuterRef("merchant"), last_at__gt=now - settings.SOURCE_GRACE_PERIOD)
    sends_changes = recent.exclude(system=SigningSecret.Kind.WOOCOMMERCE)  # whose webhooks give no price
    for source in unread.exclude(Exists(sends_changes)).select_related("merchant").defer("cached_pages"):
        if source.merchant is None:
            continue
        if source.paused_at:
            if not sends_price_lists(source):
                yield source.merchant, SHOP_PAUSED
        elif has_failed_too_long(source, settings.SOURCE_GRACE_PERIOD, now=now):
            yield source.merchant, SHOP_UNREADABLE


def _warn(run: Run, merchant: Any, now: datetime) -> None:
    """Emails the merchant. missing_prices.py shows the warning to operators."""
    with run.fenced():
        Merchant.objects.filter(pk=merchant.pk).update(silence_warned_at=now)
        if merchant.email:
            ends_on = (now + settings.MERCHANT_SILENCE_LIMIT / 2).date()
            callbacks.warn_silent_merchant(
                to=merchant.email, name=merchant.name, heard_on=merchant.heard_at.date(), ends_on=ends_on
            )
    log.info("merchant.warned", merchant=merchant.pk)


def _lapse(run: Run, merchant: Merchant, *, seen_before: datetime, why: str) -> int:
    """Returns how many offers have ended."""
    unconfirmed = AnyOffer.objects.filter(merchant=merchant, withdrawn_at=None, seen_at__lt=seen_before)
    wine_ids = sorted(set(unconfirmed.values_list("wine_id", flat=True)))
    ended = 0
    for start in range(0, len(wine_ids), WINES_AT_ONCE):
        chunk = wine_ids[start : start + WINES_AT_ONCE]
        with run.fenced():
            ended += lapse_offers(
                merchant=merchant, wine_ids=chunk, seen_before=seen_before, why=why, now=timezone.now()
            )
    if ended:
        log.info("offers.lapsed", merchant=merchant.pk, offers=ended, why=why)
    return ended
