"""Takes back an inferred “without VAT” that the shop's prices do not support, after its complete list.

A stored shown price below the entered one may lack the VAT, or be a sale or a discount that was taken for VAT.
WooCommerce shows either all prices without VAT or none, so the shop's wines decide together.
"""

from __future__ import annotations

from django.conf import settings
from django.db import transaction
from django.db.models import Count, Exists, F, OuterRef, Q, QuerySet

from pricing.catalogues import leases
from pricing.constants import TAX_EXCLUDED
from pricing.listings import state
from pricing.listings.wine_offers import lock_wines
from pricing.models import AnyOffer, CatalogueFile, Listing, Merchant

IS_SHOWN_LOWER = Q(shown_price__lt=F("entered_price"))


def correct(file: CatalogueFile) -> None:
    merchant = file.merchant
    assert file.settings is not None
    usual_tax = file.settings["file"]["tax"] or merchant.tax
    if TAX_EXCLUDED in (usual_tax, merchant.tax):
        return
    wine_ids = list(_select_inferred(merchant).values_list("wine_id", flat=True))
    if not wine_ids or _is_supported(merchant):
        return

    for start in range(0, len(wine_ids), settings.CATALOGUE_CHUNK):
        with transaction.atomic():
            leases.renew(file)
            _take_back(merchant, wine_ids[start : start + settings.CATALOGUE_CHUNK], usual_tax)


def _select_inferred(merchant: Merchant) -> QuerySet[AnyOffer]:
    """Selects the shop's offers that count as without VAT, although none of their listings says so."""
    listings = Listing.objects.filter(merchant=merchant, wine=OuterRef("wine"), terms=OuterRef("terms"))
    is_shown = Exists(listings.filter(shown_price__isnull=False))
    is_stated = Exists(listings.filter(tax=TAX_EXCLUDED))
    return AnyOffer.objects.filter(is_shown, ~is_stated, merchant=merchant, tax=TAX_EXCLUDED)


def _is_supported(merchant: Merchant) -> bool:
    """Returns whether more of the list's wines are shown below their entered price than at it or above."""
    listed = Listing.objects.filter(merchant=merchant, in_file=True, missing_since=None)
    wines = listed.filter(wine__isnull=False).exclude(tax=TAX_EXCLUDED)
    counts: dict[str, int] = wines.aggregate(
        lower=Count("pk", filter=IS_SHOWN_LOWER),
        others=Count("pk", filter=Q(shown_price__gte=F("entered_price"))),
    )
    return counts["lower"] > counts["others"]


def _take_back(merchant: Merchant, wine_ids: list[str], usual_tax: str) -> None:
    """Gives the offers the tax of their shop's other prices, and forgets the entered prices that have misled us."""
    listings = list(state.locking_rows().filter(IS_SHOWN_LOWER, merchant=merchant, wine__pk__any_of=wine_ids))
    for listing in listings:
        listing.entered_price = None
    state.save(listings)

    lock_wines(wine_ids)
    _select_inferred(merchant).filter(wine__pk__any_of=wine_ids).update(tax=usual_tax)
