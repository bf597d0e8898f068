"""Gives the listings of Shopify and WooCommerce shops their system IDs, and joins those that are stored twice.

A product that has come by an export and by a webhook or the shop's list has a listing for each. Joining them publishes
no lower price, so it emails nobody.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from itertools import takewhile
from typing import Any
from urllib.parse import urlsplit

from django.db.models import Case, F, Q, QuerySet, TextField, Value, When
from django.db.models.functions import Concat

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.catalogues.readers.options import ColumnKind, Format
from pricing.catalogues.rows.row_source import imported_files
from pricing.listings import state
from pricing.models import CatalogueFile, Listing, Merchant
from pricing.shop_systems import joining

CHUNK = 1_000
SYSTEM_ID = r"^(woocommerce/[0-9]+|shopify/[0-9]+/[0-9]+)$"


def convert(run: Run) -> None:
    for done, merchant in enumerate(Merchant.objects.order_by("pk"), start=1):
        listings = Listing.objects.filter(merchant=merchant)
        _set_system_ids(listings, run)
        _mark_exported(merchant, run)
        for ids in (*_find_same_system_ids(listings), *_find_shopify_copies(listings)):
            with run.fenced():
                copies = list(state.locking_rows().filter(pk__in=ids))
                if len(copies) > 1:
                    joining.join(merchant, copies, now=database.now())
        run.progress(done)


def _set_system_ids(listings: QuerySet[Listing], run: Run) -> None:
    is_from_list = Q(source_id__startswith="woocommerce/", in_file=True, price_digest__isnull=False)
    shown_price = Case(When(is_from_list, then="price"), default="shown_price")
    unnamed = listings.filter(system_id="", source_id__regex=SYSTEM_ID)
    _update(unnamed, run, system_id=F("source_id"), shown_price=shown_price)


def _mark_exported(merchant: Merchant, run: Run) -> None:
    """Marks the listings of the exports that a merchant has sent since its last file of another kind."""
    sent = imported_files(merchant.pk).exclude(settings__has_key="source").only("sheets", "received_at")
    exports = list(takewhile(lambda file: file.is_shop_export, sent.iterator()))
    if not exports:
        return
    is_exported = Q(in_file=True) | Q(created_at__gte=exports[-1].received_at)
    unmarked = Listing.objects.filter(is_exported, merchant=merchant, system_id="", handle="")
    if exports[0].has_format(Format.SHOPIFY_TEXT):
        # A row without a SKU has its handle as its ID. A SKU stands in for it until the next export or webhook.
        _update(unmarked.exclude(source_id__startswith="page/"), run, handle=F("source_id"))
    elif _has_product_ids(exports[0]):
        system_id = Concat(Value("woocommerce/"), "source_id", output_field=TextField())
        _update(unmarked.filter(source_id__regex="^[0-9]+$"), run, system_id=system_id)


def _has_product_ids(export: CatalogueFile) -> bool:
    """Returns False if the export's IDs are SKUs, since the merchant has left out the column of IDs."""
    columns = [column for sheet in export.sheets or () for column in sheet["columns"]]
    return any(column["used_as"] == ColumnKind.SOURCE_ID for column in columns)


def _update(listings: QuerySet[Listing], run: Run, **values: Any) -> None:
    """Updates listings in chunks. The values must take them out of the query."""
    while ids := list(listings.values_list("pk", flat=True)[:CHUNK]):
        with run.fenced():
            locked = list(state.locking_rows().filter(pk__in=ids).values_list("pk", flat=True))
            listings.filter(pk__in=locked).update(**values)


def _find_same_system_ids(listings: QuerySet[Listing]) -> Iterator[list[int]]:
    by_system_id = defaultdict(list)
    for pk, system_id in listings.exclude(system_id="").values_list("pk", "system_id"):
        by_system_id[system_id].append(pk)
    yield from (ids for ids in by_system_id.values() if len(ids) > 1)


def _find_shopify_copies(listings: QuerySet[Listing]) -> Iterator[list[int]]:
    """Yields an exported listing with the only one from Shopify that has the same description and page."""
    alike = defaultdict(list)
    for listing in listings.filter(system_id__startswith="shopify/", source_id=F("system_id"), handle=""):
        alike[_describe(listing)].append(listing)
    if not alike:
        return
    exported_by_copy = defaultdict(list)
    for exported in listings.filter(system_id="").exclude(handle=""):
        copies = [listing for listing in alike[_describe(exported)] if _may_have_same_page(exported, listing)]
        if len(copies) == 1:
            exported_by_copy[copies[0].pk].append(exported.pk)
    yield from ([pk, *exported] for pk, exported in exported_by_copy.items() if len(exported) == 1)


def _describe(listing: Listing) -> tuple[object, ...]:
    return joining.describe_bottle(state.listing_details(listing))


def _may_have_same_page(first: Listing, second: Listing) -> bool:
    """Compares the handles in their links. A listing has no link if we do not know its merchant's website."""
    handles = {urlsplit(listing.url).path.rpartition("/")[2] for listing in (first, second) if listing.url}
    return len(handles) <= 1
