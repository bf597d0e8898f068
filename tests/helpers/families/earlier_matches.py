"""Stores listings as an earlier matcher left them."""

from decimal import Decimal

from django.utils import timezone

from pricing.listings.recording import record_prices
from pricing.models import AnyOffer, Listing, Wine
from pricing.names.listed import ListedPrice, read_listing
from tests.helpers.families.shops import sell, shop, wine_of


def matched_earlier(name, title, price, *, to, by="name"):
    """Gives a listing to a wine, whatever today's matcher would do."""
    listed = read_listing(to, wine_id=wine_of(to).pk)
    price = ListedPrice(title, listed, Decimal(price), "USD", timezone.now())
    record_prices(merchant=shop(name), prices=[price], attributes={}, now=timezone.now())
    Listing.objects.filter(source_id=title).update(title=title, sent_wine_id="", matched_by=by)
    wine_of(to).aliases.filter(source_id=title).update(title=title)


def named_earlier(shop_name, title, price, *, as_wine, **read):
    """Makes a wine of a listing that was read in another way: as `as_wine` is today."""
    sell(shop_name, {as_wine: price})
    wine = wine_of(as_wine)
    Listing.objects.filter(title=as_wine).update(title=title)
    wine.aliases.update(title=title)
    Wine.objects.filter(pk=wine.pk).update(**read)


def offers(title):
    return sorted(AnyOffer.objects.filter(wine=wine_of(title)).values_list("price_usd", "terms"))
