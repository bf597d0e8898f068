"""Ends the offers of shops that we no longer read, and of merchants that have fallen silent: a scheduled job.

Such an offer is unconfirmed. It stops counting, but nobody is told that it has sold out, and its return is no news.
Time in which the site was off counts against no merchant, and against no shop that we try to read.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from typing import Any

import structlog
from django.conf import settings
from django.db.models import Exists, Max, OuterRef, Q, QuerySet, Subquery
from django.db.models.functions import Coalesce, Greatest
from django.utils import timezone

from jobs.downtime.running_time import read_downtimes
from jobs.scheduler.job import Run
from pricing import callbacks
from pricing.catalogues.rows.row_source import is_list_from_link
from pricing.following.sources.checks import sends_price_lists
from pricing.following.sources.retries import has_failed_too_long
from pricing.listings import ending
from pricing.models import (
    AnyOffer,
    CatalogueFile,
    Merchant,
    PastedPage,
    PriceSource,
    ShopRhythm,
    SigningSecret,
)
from pricing.sale_states import EndReason, SaleState

log = structlog.get_logger(__name__)
WINES_AT_ONCE = 1_000


def end_unconfirmed_offers(run: Run) -> None:
    now = timezone.now()
    ended = 0
    for merchant, reason in _find_unread_shops(now):
        ended += _lapse(run, merchant, seen_before=now - settings.SOURCE_GRACE_PERIOD, reason=reason)
        run.progress(ended)

    # The warning comes after half of the limit, and the other half counts from the warning.
    half_limit_ago = read_downtimes().before(now, settings.MERCHANT_SILENCE_LIMIT / 2)
    for merchant in senders_with_offers().filter(heard_at__lte=half_limit_ago):
        if not is_warned(merchant):
            _warn(run, merchant, now)
        elif merchant.silence_warned_at <= half_limit_ago:
            ended += _lapse(run, merchant, seen_before=merchant.silence_warned_at, reason=EndReason.MERCHANT_SILENT)
            run.progress(ended)


def senders_with_offers() -> QuerySet[Any]:
    """Returns the merchants with current offers, with `heard_at`: when any of their prices last arrived.

    A shop of which we only read pasted pages is left out.
    """
    own = OuterRef("pk")
    requests = ShopRhythm.objects.filter(merchant=own).order_by("-last_at").values("last_at")
    imported = CatalogueFile.objects.filter(merchant=own, status=CatalogueFile.Status.DONE)
    lists = imported.order_by("-received_at").values("received_at")
    offers = AnyOffer.objects.filter(merchant=own, state=SaleState.ON_SALE)
    last_offer = offers.values("merchant").annotate(at=Greatest(Max("seen_at"), Max("updated_at"))).values("at")
    arrived_at = Greatest(Subquery(requests[:1]), Subquery(lists[:1]))
    merchants = Merchant.objects.annotate(arrived_at=arrived_at, heard_at=Coalesce(arrived_at, Subquery(last_offer)))
    has_pages = Exists(PastedPage.objects.filter(merchant=own))
    return merchants.filter(Exists(offers)).exclude(has_pages, arrived_at=None)


def is_warned(merchant: Any) -> bool:
    """Returns whether a merchant of `senders_with_offers` has sent nothing since we warned it."""
    return merchant.silence_warned_at is not None and merchant.silence_warned_at > merchant.heard_at


def _find_unread_shops(now: datetime) -> Iterator[tuple[Merchant, EndReason]]:
    """Yields the shops that are paused or keep failing, with the reason. Leaves out those that send their prices."""
    unread = PriceSource.shops.followed().filter(Q(paused_at__isnull=False) | Q(failures__gt=0))
    recent = ShopRhythm.objects.filter(merchant=OuterRef("merchant"), last_at__gt=now - settings.SOURCE_GRACE_PERIOD)
    sends_changes = recent.exclude(system=SigningSecret.Kind.WOOCOMMERCE)  # whose webhooks give no price
    for source in unread.exclude(Exists(sends_changes)).select_related("merchant").defer("cached_pages"):
        if source.merchant is None or (source.is_link and not is_list_from_link(source)):
            continue
        if source.paused_at:
            if not sends_price_lists(source):
                yield source.merchant, EndReason.SHOP_PAUSED
        elif has_failed_too_long(source, settings.SOURCE_GRACE_PERIOD, now=now):
            yield source.merchant, EndReason.SHOP_UNREADABLE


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


def _lapse(run: Run, merchant: Merchant, *, seen_before: datetime, reason: EndReason) -> int:
    """Returns how many offers have ended."""
    unconfirmed = AnyOffer.objects.filter(merchant=merchant, state=SaleState.ON_SALE, seen_at__lt=seen_before)
    wine_ids = sorted(set(unconfirmed.values_list("wine_id", flat=True)))
    ended = 0
    for start in range(0, len(wine_ids), WINES_AT_ONCE):
        chunk = wine_ids[start : start + WINES_AT_ONCE]
        with run.fenced():
            ended += ending.end_unheard(merchant, chunk, reason, seen_before=seen_before, now=timezone.now())
    if ended:
        log.info("offers.lapsed", merchant=merchant.pk, offers=ended, why=reason.why)
    return ended
