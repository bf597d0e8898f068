"""Takes back the prices and links that 0.2.0 has published from personal addresses, such as a newsletter's."""

from __future__ import annotations

from datetime import datetime

from django.db import transaction

from alerts.pasted import upkeep
from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.following.pasted import prices, services, stored
from pricing.following.pasted.public_addresses import is_public_address
from pricing.following.sources import services as sources
from pricing.models import PastedPage


def take_back_personal_links(run: Run) -> None:
    page_ids = list_unchecked_pages()
    for done, page_id in enumerate(page_ids, 1):
        with run.fenced():
            check_page(page_id, now=database.now())
        run.progress(done, len(page_ids))


def list_unchecked_pages() -> list[int]:
    """Returns the pages of shops with listings whose last reading has not looked for a canonical address."""
    pages = PastedPage.objects.filter(merchant__in=prices.page_listings().values("merchant"), product__isnull=False)
    return list(pages.exclude(product__has_key="canonical_url").order_by("pk").values_list("pk", flat=True))


@transaction.atomic
def check_page(page_id: int, *, now: datetime) -> None:
    """Judges by the addresses alone. The page's next reading also compares them with its canonical address."""
    try:
        page = services.lock_page(page_id)
    except PastedPage.DoesNotExist:
        return
    links = list(prices.listings_of(page).values_list("url", flat=True))
    if not links or page.product is None:
        return
    reading = stored.load_reading(page.product)
    if not all(is_public_address(address, reading) for address in (page.address, *links)):
        upkeep.take_back(page, now=now)
    if not page.stopped_at:
        sources.check_now(source=page)
