"""Adds merchants by their links under Shops, as an operator's browser does."""

from datetime import timedelta
from io import StringIO

from django.core.management import call_command
from django.db.models import F
from django.utils import timezone

from jobs.testing import run_pending
from pricing.models import AnyOffer, CatalogueFile, CatalogueSettings, FetchHost, Listing, Merchant, PriceSource
from pricing.previews.open_questions import find_open_questions
from tests.helpers.catalogues.importing import csv
from tests.helpers.catalogues.uploading import press, reload
from tests.helpers.sources.following import check

HEAD = "Wine,Price incl. VAT (GBP)"
TALBOT, MONTROSE, MEYNEY = "Chateau Talbot 2016", "Chateau Montrose 2016", "Chateau Meyney 2019"


def edition(talbot=62, *, head=HEAD):
    return csv(f"{TALBOT},{talbot}", f"{MONTROSE},155", f"{MEYNEY},32", head=head)


def wait(page):
    """Lets the worker do what a page waits for, and returns the page that follows."""
    FetchHost.objects.update(free_at=timezone.now() - timedelta(days=1), next_start_at=timezone.now())
    run_pending()
    return reload(page)


def enter(client, address, *, name="Beta"):
    return wait(client.post("/shops/add", {"address": address, "name": name}, follow=True))


def add(client, address, *, name="Beta", **answers):
    """Returns the merchant's page."""
    return publish(enter(client, address, name=name), **answers)


def publish(preview, **answers):
    page = press(preview, "Show offers", **answers) if answers else preview
    rates = {"subscribes": ""} if "subscribes" in page.text else {}
    return wait(press(page, "Publish prices", **rates))


def check_link():
    source = check(PriceSource.shops.get())
    run_pending()
    source.refresh_from_db()
    return source


def open_merchant(client):
    return client.get(f"/shops/merchants/{Merchant.objects.get().pk}")


def prices():
    """Returns the prices on sale, cheapest first."""
    return [int(each.native_price) for each in AnyOffer.objects.filter(withdrawn_at=None).order_by("price_usd")]


def alarms():
    return [condition.summary for condition in find_open_questions(timezone.now())]


def let_pass(days):
    """Moves what we know of the merchant into the past, and runs the job that ends old offers."""
    times = {
        AnyOffer: ("seen_at", "occurred_at", "listed_at", "updated_at", "withdrawn_at"),
        Listing: ("occurred_at", "state_since"),
        CatalogueFile: ("as_of", "received_at"),
        CatalogueSettings: ("as_of",),
        Merchant: ("silence_warned_at",),
        PriceSource: ("followed_at", "succeeded_at"),
    }
    for model, names in times.items():
        model.objects.update(**{name: F(name) - timedelta(days=days) for name in names})
    end_old_offers()


def end_old_offers():
    call_command("run_job", "unconfirmed-offers", stdout=StringIO(), stderr=StringIO())
    run_pending()
