"""Lets shops list wines and operators correct them, and reads the results."""

import io
from datetime import timedelta
from decimal import Decimal
from itertools import count

from django.core import mail
from django.core.management import call_command
from django.utils import timezone

from jobs.models import DeadLetter, Delivery
from jobs.testing import run_pending
from pricing.corrections import services
from pricing.history import daily_store, rebuilding
from pricing.listings.recording import record_prices
from pricing.models import AnyOffer, DailyPrice, Listing, PriceHistory
from pricing.names.listed import ListedPrice, read_listing
from tests.helpers import cast

A, B = "wn_a", "wn_b"
TITLE = "Ch. Montrose 2016 75cl"
_seconds = count()


def shop(name):
    return cast.merchant(name, f"Shop {name}")


def sell(name, wine_id, price, *, listing=None, days_ago=1, at=None, arrives=False, **more):
    """Lets a shop list a wine at a price, or as out of stock for None. Each call is a second later."""
    listed = ListedPrice(
        source_id=listing or wine_id,
        listed=read_listing(TITLE, wine_id=wine_id),
        price=None if price is None else Decimal(price),
        currency=more.pop("currency", "USD"),
        occurred_at=at or timezone.now() - timedelta(days=days_ago) + timedelta(seconds=next(_seconds)),
        in_stock=price is not None,
        **more,
    )
    record_prices(merchant=shop(name), prices=[listed], attributes={}, now=timezone.now(), has_arrivals=arrives)


def merge(wine_id=A, into_id=B):
    return services.merge(wine_id=wine_id, into_id=into_id, now=timezone.now())


def move(name, to_id=B, *, listing=A):
    row = Listing.objects.get(merchant=shop(name), source_id=listing)
    return services.move_listings(listing_ids=[row.pk], wine_id=row.wine_id, to_id=to_id, now=timezone.now())


def undo(correction):
    return services.undo(correction_id=correction.pk, now=timezone.now())


def work():
    run_pending()
    assert not Delivery.objects.exists()
    assert not DeadLetter.objects.exists()


def offers(wine_id):
    """Returns each shop's price, or None if it is out of stock."""
    rows = AnyOffer.objects.filter(wine=wine_id, terms="")
    return {row.merchant_id.removeprefix("mch_"): None if row.withdrawn_at else row.price_usd for row in rows}


def history(wine_id):
    return list(PriceHistory.objects.filter(wine=wine_id).order_by("observed_at").values_list("price_usd", flat=True))


def summary(wine_id):
    """Returns the all-time low and the best price now, according to the daily prices."""
    days = daily_store.all_days(wine_id)
    return min((day.low for day in days if day.low), default=None), days[-1].close if days else None


def subjects():
    sent, mail.outbox = [email.subject for email in mail.outbox], []
    return sent


def everything():
    """Returns what an undo must restore."""
    return (
        list(
            AnyOffer.objects.filter(terms="")
            .order_by("wine", "merchant")
            .values(*(f.attname for f in AnyOffer._meta.fields[1:]))
        ),
        list(Listing.objects.order_by("pk").values()),
        list(DailyPrice.objects.order_by("wine", "day").values("wine", "day", "low", "close", "offers")),
    )


def assert_rebuilds_the_same():
    with rebuilding.compare_with_log(wines=None) as difference:
        assert not difference.any, difference
    columns = ("wine_id", "event_id", "price_usd")
    before = sorted(PriceHistory.objects.values_list(*columns))
    PriceHistory.objects.filter(pk__in=PriceHistory.objects.order_by("pk").values("pk")[:1]).delete()
    call_command("rebuild", "price-history", stdout=io.StringIO(), stderr=io.StringIO())
    assert sorted(PriceHistory.objects.values_list(*columns)) == before
