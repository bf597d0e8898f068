"""Records listings, and matches them to wines."""

from datetime import timedelta
from decimal import Decimal

from django.db import transaction

from jobs.testing import run_pending
from pricing.listings import recording
from pricing.listings import services as listings_services
from pricing.listings.identifying.wines import describe
from pricing.models import Listing, Wine
from pricing.names.listed import ListedPrice, read_listing
from tests.helpers.cast import NOW

GOOD, VAGUE = "Ch. Montrose 2016 75cl", "Montrose Selection 2016 75cl"


def ask(title=GOOD, price="189.00", *, id_="v1", currency="USD", minutes=0, in_stock=True, **fields):
    return ListedPrice(
        source_id=id_,
        listed=read_listing(title, **fields),
        price=None if price is None else Decimal(price),
        currency=currency,
        occurred_at=NOW + timedelta(minutes=minutes),
        in_stock=in_stock,
    )


def index_wines():
    with transaction.atomic():
        describe(wines=Wine.objects.all(), now=NOW)
    run_pending("search-index")


def take(merchant, *asks):
    return recording.record_prices(merchant=merchant, prices=asks, attributes={"request_id": "req_1"}, now=NOW)


def settle(wine_id="wn_4417", by="7"):
    return listings_services.match(listing_id=Listing.objects.get().pk, wine_id=wine_id, by=by, now=NOW)
