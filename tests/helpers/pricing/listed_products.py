"""Makes the prices that a merchant sends, and the listings and waits that they meet, for tables of cases."""

from dataclasses import replace
from datetime import timedelta
from decimal import Decimal

import pytest
from django.utils import timezone

from pricing.listings import recording, state
from pricing.models import AnyOffer, Listing, Merchant, PriceSource
from pricing.names.listed import ListedPrice, read_listing
from pricing.sale_states import EndReason, SaleState
from tests.helpers.cast import NOW

MONTROSE = "Ch. Montrose 2016 75cl"
PALMER = "Ch. Palmer 2016 75cl"
PRODUCT = "woocommerce/1"
LAPSED, SOLD_OUT = "lapsed", "sold out"


def case(name, *values):
    return pytest.param(*values, id=name)


def at(minutes):
    return None if minutes is None else NOW + timedelta(minutes=minutes)


def money(amount):
    return None if amount is None else Decimal(amount)


def sent(price=30, title=MONTROSE, *, id_="1", minutes=0, details=None, **fields):
    """Returns a price. `details` are the further arguments of `read_listing`, and `fields` those of the price."""
    read = read_listing(title, **(details or {}))
    return replace(ListedPrice(id_, read, money(price), "USD", at(minutes)), **fields)


def product(price=30, title=MONTROSE, *, id_=PRODUCT, **fields):
    """Returns the price of a shop system's product."""
    return sent(price, title, id_=id_, system_id=id_, **fields)


def stored(price=30, title=MONTROSE, *, id_="1", minutes=0, details=None, **columns):
    """Returns a listing that is not in the database."""
    read = read_listing(title, **(details or {}))
    values = {
        "merchant": Merchant(id="mch_082", name="Merchant X"),
        "source_id": id_,
        "price": money(price),
        "currency": "USD",
        "occurred_at": at(minutes),
        "terms": read.terms.key,
        "tax": read.tax,
        "tags": read.tags,
        "system_id": "",
        "handle": "",
        "matched_by": "name" if columns.get("wine") or columns.get("wine_id") else "",
        **state.detail_values(read),
    }
    if price is None:
        values |= {"state": SaleState.OUT_OF_STOCK, "reason": EndReason.SOLD_OUT, "state_since": NOW}
    return Listing(**(values | columns))


def saved(*arguments, **columns):
    listing = stored(*arguments, **columns)
    listing.save()
    return listing


def record(merchant, *prices, **arguments):
    return recording.record_prices(merchant=merchant, prices=prices, attributes={}, now=NOW, **arguments)


def record_rows(merchant, *prices, first_row=1, has_arrivals=False, **context):
    """Records the prices as the rows of a file. `context` is for `FileContext`."""
    digests = {price.source_id: state.RowDigests(1, 1, n) for n, price in enumerate(prices, first_row)}
    file = recording.FileContext(digests=digests, **context)
    return record(merchant, *prices, file=file, has_arrivals=has_arrivals)


def follow(merchant, kind=PriceSource.Kind.WOOCOMMERCE, **columns):
    """Lets us follow the merchant's shop, which no test can read."""
    return PriceSource.objects.create(
        address="https://shop.example", merchant=merchant, kind=kind, followed_at=timezone.now(), **columns
    )


def describe_offer(offer):
    """Returns the price that the merchant asks, LAPSED or SOLD_OUT."""
    if offer.withdrawn_at:
        return LAPSED if offer.state == SaleState.UNCONFIRMED else SOLD_OUT
    return offer.case_price or offer.native_price or offer.price_usd


def only_offer():
    return describe_offer(AnyOffer.objects.get())
