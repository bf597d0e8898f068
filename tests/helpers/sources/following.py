"""Helpers to follow a shop and to check it again."""

from datetime import timedelta
from io import StringIO
from typing import Any

from django.core.management import call_command
from django.test import Client
from django.utils import timezone

from jobs.models import Delivery
from jobs.worker.process.draining import drain
from pricing.following.sources import services
from pricing.models import AnyOffer, FetchHost, PriceSource
from pricing.previews import drafts
from pricing.previews.reading import ListPreview
from tests.helpers.catalogues.uploading import press
from winecellar.demo.stubs.shops import LocalShop

SUBSCRIPTIONS = ("source-checking", "catalogue-refresh")


def preview(shop: LocalShop | str) -> PriceSource:
    """Adds a shop by its address and has it read."""
    source = services.add_source(address=shop if isinstance(shop, str) else shop.address)
    return check(source)


def found_in(source: PriceSource) -> ListPreview:
    """Returns what the source's preview shows."""
    assert source.file is not None, source.error
    found = drafts.load_preview(source.file)
    assert found is not None
    return found


def open_preview(client: Client, address: str) -> Any:
    """Enters an address under Shops, and returns its page once it has been read."""
    url = client.post("/shops/add", {"address": address}).url
    drain(SUBSCRIPTIONS)
    return client.get(url, follow=True)


def answer_and_publish(page: Any, **answers: str) -> Any:
    """Says that a preview's prices include tax, and publishes it. Returns the next page."""
    return press(press(page, "Show offers", tax="included", **answers), "Publish prices")


def follow(shop: LocalShop | str) -> PriceSource:
    source = preview(shop)
    assert (source.kind != "", source.error) == (True, "")
    services.follow(source=source, now=timezone.now())
    drain(SUBSCRIPTIONS)
    source.refresh_from_db()
    return source


def check(source: PriceSource) -> PriceSource:
    """Checks a source now, as a day later."""
    FetchHost.objects.update(free_at=timezone.now() - timedelta(days=1), next_start_at=timezone.now())
    services.check_now(source=source)
    drain(SUBSCRIPTIONS)
    source.refresh_from_db()
    return source


def after_the_wait(source: PriceSource) -> PriceSource:
    """Lets the checks that wait continue, as if their time had come."""
    FetchHost.objects.update(free_at=timezone.now() - timedelta(days=1), next_start_at=timezone.now())
    Delivery.objects.update(visible_at=timezone.now() - timedelta(seconds=1))
    drain(SUBSCRIPTIONS)
    source.refresh_from_db()
    return source


def run_schedule() -> None:
    call_command("run_job", "due-sources", stdout=StringIO(), stderr=StringIO())
    drain(SUBSCRIPTIONS)


def quoted() -> dict[str, str]:
    """Returns the prices on offer as the shops quote them, by wine."""
    offers = AnyOffer.objects.filter(terms="", withdrawn_at=None)
    return {o.wine_id: f"{o.native_price or o.price_usd:.2f} {o.native_currency or 'USD'}" for o in offers}
