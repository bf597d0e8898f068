"""Reads what a merchant's page says of its last list: its changes, and the rows without an offer."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from decimal import Decimal
from typing import Any, NamedTuple

from django.db.models import Exists, OuterRef, Q, QuerySet, Subquery

from pricing import labels as pricing_labels
from pricing.catalogues.reports import changes, report, sheet_summaries
from pricing.catalogues.rows.problems import describe_unclear
from pricing.merchants import unmatched_rows
from pricing.models import AnyOffer, CatalogueFile, CatalogueRemark, HeldPrice, Listing
from pricing.money.amounts import format_money
from pricing.previews import labels
from pricing.sale_states import EndReason, SaleState


class ChangedWine(NamedTuple):
    name: str
    wine_id: str
    price: str
    was: str


class ChangeGroup(NamedTuple):
    heading: str
    total: int
    wines: list[ChangedWine]


class RowWithoutOffer(NamedTuple):
    """`end_reason` is why the row or its offer is not on sale, and `reason` is why we cannot tell what it sells.

    An operator can say that a row that `is_doubted` is a wine, and which one if it `lacks_wine`.
    """

    listing_id: int
    name: str
    end_reason: EndReason | None
    reason: str
    is_doubted: bool
    lacks_wine: bool


def list_changes(noted: changes.Changes | None) -> list[ChangeGroup]:
    groups = []
    for kind, heading in labels.HEADINGS.items():
        if stored := (noted or {}).get(kind):
            wines = sorted(stored["wines"], key=lambda wine: (wine["name"], Decimal(wine["price"])))
            groups.append(ChangeGroup(heading, stored["count"], list(map(_show_change, wines))))
    return groups


def _show_change(stored: dict[str, Any]) -> ChangedWine:
    def show(price: str) -> str:
        return format_money(Decimal(price), stored["currency"]) if stored["currency"] else price

    was = show(stored["was"]) if stored["was"] else ""
    return ChangedWine(stored["name"], stored["wine_id"], show(stored["price"]), was)


def select_without_offer(file: CatalogueFile) -> QuerySet[Listing]:
    """Returns the merchant's rows without an offer, and those that its list has lately lost.

    Rows that wait for an operator are first, and those that are out of stock last. Rejected ones have remarks instead.
    """
    of_offer = {"merchant": file.merchant_id, "wine": OuterRef("wine"), "terms": OuterRef("terms")}
    offer = AnyOffer.objects.filter(**of_offer)
    listings = Listing.objects.filter(merchant=file.merchant_id).annotate(
        is_held=Exists(HeldPrice.objects.filter(**of_offer)),
        offer_state=Subquery(offer.values("state")),
        offer_reason=Subquery(offer.values("reason")),
    )
    lacks_offer = ~Q(Exists(offer.filter(state=SaleState.ON_SALE)))
    is_listed = Q(in_file=True) & (lacks_offer | ~Q(state=SaleState.ON_SALE))
    has_left_lately = Q(missing_since__isnull=False) | Q(state_since__gte=file.as_of, price=None)
    is_missing = Q(in_file=False, wine__isnull=False) & has_left_lately & lacks_offer
    if file.read_with.is_correction:  # it deletes the offers that were only misread
        is_missing &= Q(Exists(offer))
    without_offer = listings.filter(is_listed | is_missing).exclude(source_id__in=_rejections(file).values("source_id"))

    waits = Q(is_held=True) | ~Q(unclear="") | Q(wine=None, set_aside_at=None)
    ranked = without_offer.alias(waits=waits, is_out_of_stock=Q(state=SaleState.OUT_OF_STOCK))
    return ranked.order_by("-waits", "is_out_of_stock", "pk")


def explain(file: CatalogueFile, listings: Sequence[Listing]) -> Iterator[RowWithoutOffer]:
    """Yields each listing of `select_without_offer` with why it has no offer."""
    noted = (file.changes or {}).get(changes.UNCLEAR, {})
    unmatched = [listing for listing in listings if listing.wine_id is None and not listing.hidden_at]
    items = [unmatched_rows.describe_listing(file, listing) for listing in unmatched]
    of_matcher = dict(zip(unmatched, unmatched_rows.find_reasons(file, items), strict=True))
    for listing in listings:
        name = changes.name_listing(*(getattr(listing, field) for field in changes.NAME_FIELDS))
        reason = noted.get(listing.source_id) or _describe_match(listing, of_matcher.get(listing, ""))
        is_doubted = reason in unmatched_rows.DOUBTS and not listing.unclear
        lacks_wine = is_doubted or reason in (labels.NOT_MATCHED, pricing_labels.ADDING_WINES_OFF)
        yield RowWithoutOffer(
            listing.pk, name, _read_end_reason(listing), labels.reword(reason), is_doubted, lacks_wine
        )


def list_rejected_rows(file: CatalogueFile) -> list[dict[str, Any]]:
    """Returns the rows that we could not read or accept. One whose listing is not on sale has its `end_reason`."""
    listing = Listing.objects.filter(merchant=file.merchant_id, source_id=OuterRef("source_id"), wine__isnull=False)
    stored = _rejections(file).values_list(
        "line", Subquery(listing.values("reason")), Subquery(listing.values("state"))
    )
    by_place = {
        _place(sheet_summaries.locate(file.sheets, line)): EndReason.read(code, state)
        for line, code, state in stored
        if code
    }
    return [row | {"end_reason": by_place.get(_place(row))} for row in report.list_remarks(file)[0]]


def _place(row: dict[str, Any]) -> tuple[str | None, int | None]:
    return row.get("sheet"), row["line"]


def _rejections(file: CatalogueFile) -> QuerySet[CatalogueRemark]:
    return CatalogueRemark.objects.filter(file=file).exclude(kind=CatalogueRemark.Kind.ABSENT)


def _read_end_reason(listing: Any) -> EndReason | None:
    """Returns the stored reason of a listing of `select_without_offer`. While it is on sale, its offer has that."""
    if listing.reason:
        return EndReason.read(listing.reason, listing.state)
    if listing.wine_id is None:
        return None
    if listing.is_held:  # a first price has no offer to store that
        return EndReason.PRICE_HELD
    return EndReason.read(listing.offer_reason, listing.offer_state)


def _describe_match(listing: Listing, of_matcher: str) -> str:
    """Returns why we cannot tell which wine or bottle a listing sells, or ""."""
    if listing.wine_id is None and listing.hidden_at:
        return labels.SET_ASIDE
    if of_matcher or listing.unclear:
        return describe_unclear(of_matcher or listing.unclear)[1]
    return labels.NOT_MATCHED if listing.wine_id is None and listing.state == SaleState.ON_SALE else ""
