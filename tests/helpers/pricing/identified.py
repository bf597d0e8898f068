"""Lets shops send products, singly or as a price list that has been read, and returns the wines that these get."""

from typing import NamedTuple

from pricing.listings import recording, services
from pricing.listings.identifying.same_rows import RowName
from pricing.listings.state import RowDigests
from pricing.models import Listing
from pricing.names.listed import ListedPrice
from tests.helpers.cast import NOW
from tests.helpers.families.shops import shop
from tests.helpers.pricing.listings import ask

BARCODE = "4006381333931"


class SentProduct(NamedTuple):
    price: ListedPrice
    row_name: RowName


def product(title, price=50, *, id_="1", cells="", **fields):
    """`cells` are those of a row for its grape or appellation, which become part of its name."""
    return SentProduct(ask(f"{title} {cells}".strip(), price, id_=id_, **fields), RowName(title, cells))


def sell(*products, at="a", file=recording.NO_FILE):
    """Returns the ID of each product's wine, or None."""
    merchant, prices = shop(at), [each.price for each in products]
    recording.record_prices(merchant=merchant, prices=prices, attributes={}, now=NOW, file=file)
    wine_ids = dict(Listing.objects.filter(merchant=merchant).values_list("source_id", "wine"))
    return [wine_ids[price.source_id] for price in prices]


def sell_list(*rows, at="a", is_whole=True):
    names = {row.price.source_id: row.row_name for row in rows}
    file = recording.FileContext(
        digests={source_id: RowDigests(n=n, details=n, price=n) for n, source_id in enumerate(names)},
        row_names=names,
        find_listed=lambda source_ids: names.keys() & source_ids,
        is_whole_list=is_whole,
    )
    return sell(*rows, at=at, file=file)


def match_by_hand(wine_id, *, id_="1", at="a"):
    listing = Listing.objects.get(merchant=shop(at), source_id=id_)
    services.match(listing_id=listing.pk, wine_id=wine_id, by="7", now=NOW)
