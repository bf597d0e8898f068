"""Imports a shop's lists while alerts watch its wines."""

from django.core import mail

from jobs.testing import run_pending
from pricing.models import AnyOffer, Listing, Merchant, Wine
from tests.helpers import cast
from tests.helpers.catalogues.importing import csv, taken

HEAD = "SKU;Producer;Wine;Grape;Vintage;Price"


def send(shop, *rows, day=0, head=HEAD, **how):
    """Imports a list. Returns the wine of each listing that it has, by its price."""
    defaults = {"name": f"Shop {shop}", "currency": "USD", "default_size_ml": 750}
    merchant, _ = Merchant.objects.get_or_create(pk=f"mch_{shop}", defaults=defaults)
    file = taken(merchant, csv(*rows, head=head), hours=24 * day, smallest_share=1, **how)
    assert (file.status, file.settings.question) == ("done", "")
    listings = Listing.objects.filter(merchant=merchant, in_file=True)
    return {int(listing.price): listing.wine_id for listing in listings}


def prices_of(wine_id):
    return sorted(int(offer.price_usd) for offer in AnyOffer.objects.filter(terms="", wine=wine_id, withdrawn_at=None))


def create_alert(wine_id, target):
    run_pending()
    cast.alert(target, wine=Wine.objects.get(pk=wine_id))
    mail.outbox = []


def subjects():
    run_pending()
    return [email.subject for email in mail.outbox]
