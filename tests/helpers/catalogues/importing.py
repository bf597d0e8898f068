"""Helpers to create and import catalogue files."""

from collections.abc import Iterable
from datetime import datetime, timedelta
from typing import Any

from django.db import connection

from pricing.catalogues import files
from pricing.catalogues.importing import importer
from pricing.catalogues.rows.staging import PREFIX
from pricing.models import AnyOffer, CatalogueFile, CatalogueSettings, Merchant
from tests.helpers import cast
from tests.helpers.cast import NOW

HEAD = "id,title,size,vintage,price,currency"
COUNTS = ("changed", "unchanged", "stale", "held", "unmatched", "kept", "rejected")


def csv(*rows: str, head: str = HEAD) -> bytes:
    return "".join(f"{row}\n" for row in (head, *rows)).encode()


def shelf(count: int, first: int = 1) -> None:
    """Creates the wines wn_1, wn_2, … with the names Cuvée 1, Cuvée 2, … and the vintage 2019."""
    for n in range(first, first + count):
        cast.wine(str(n), name=f"Cuvée {n}", producer="Domaine Essai", vintage=2019, region="")


def row(n: int, price: str | int = 20, **overrides: str) -> str:
    """Returns the row of wine n, with the ID sku-n."""
    cells = {"id": f"sku-{n}", "title": f"Cuvée {n}", "size": "75cl", "vintage": "2019", "currency": "USD", **overrides}
    return f"{cells['id']},{cells['title']},{cells['size']},{cells['vintage']},{price},{cells['currency']}"


def received(
    merchant: Merchant, data: bytes, *, hours: float = 0, name: str = "stock.csv", send: bool = False, **how: Any
) -> CatalogueFile:
    """Stores a file `hours` after NOW. `how` changes the merchant's settings."""
    CatalogueSettings.objects.update_or_create(merchant=merchant, defaults=how)
    return files.receive(
        merchant=merchant, name=name, data=[data], as_of=at(hours), send=send, by="test", now=at(hours)
    )


def taken(merchant: Merchant, data: bytes, *, hours: float = 0, **how: Any) -> CatalogueFile:
    return go_on(received(merchant, data, hours=hours, **how), hours=hours)


def go_on(file: CatalogueFile, *, hours: float = 0) -> CatalogueFile:
    importer.run(file_id=file.pk, now=at(hours))
    file.refresh_from_db()
    return file


def at(hours: float) -> datetime:
    return NOW + timedelta(hours=hours)


def counts(file: CatalogueFile) -> dict[str, int]:
    """Returns the counts that are not 0, and checks that each readable row was counted once."""
    if file.status == CatalogueFile.Status.DONE:
        assert sum(getattr(file, name) for name in COUNTS) == file.rows
    names: Iterable[str] = (*COUNTS, "unread", "absent", "withdrawn")
    return {name: getattr(file, name) for name in names if getattr(file, name)}


def prices() -> dict[str, str]:
    """Returns the current offers in dollars."""
    offered = AnyOffer.objects.filter(terms="", withdrawn_at__isnull=True).order_by("wine_id")
    return {offer.wine_id: str(offer.price_usd) for offer in offered}


def stages() -> list[str]:
    with connection.cursor() as cursor:
        cursor.execute("SELECT relname FROM pg_class WHERE relkind = 'r' AND starts_with(relname, %s)", [PREFIX])
        return [name for (name,) in cursor.fetchall()]
