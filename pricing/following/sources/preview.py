"""Summarizes a stored price list for the operator who decides whether to follow the shop. Imports nothing."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from decimal import Decimal
from typing import Any, NamedTuple

from django.template.defaultfilters import pluralize

from pricing import labels
from pricing.catalogues.readers.rows import RejectedRow
from pricing.catalogues.rows.row_source import CatalogueReader, asks_about_cases
from pricing.listings.identifying import identify
from pricing.models import CatalogueFile
from pricing.money.amounts import format_money
from pricing.names.bottle_sizes import BOTTLE_ML, format_size
from pricing.names.display_names import with_producer
from pricing.names.listed import ListedPrice
from pricing.names.matching import KnownWine

ROWS_AT_ONCE = 1_000
EXAMPLES = 8
REASONS = 3  # for unreadable products; the others are counted together
# Why a readable product adds nothing to the shop's wines in stock, in the order in which the preview shows it.
DEDUCTIONS = ("not_wine", "unlisted", "unclear", "sold_out", "no_price", "repeated")


def summarize(file: CatalogueFile) -> dict[str, Any]:
    """Returns what an import would do with the products, and some examples. Raises FileRefusedError."""
    reader = CatalogueReader(file, is_preview=True)
    try:
        rows = [row for batch in reader.batches(ROWS_AT_ONCE) for n, row in batch if n is not None]
    finally:
        file.sheets = reader.sheets()
        CatalogueFile.objects.filter(pk=file.pk).update(sheets=file.sheets)
    interpreter = reader.finish()
    read = [interpreter.read(row, file.as_of) for row in rows]
    prices = [each for each in read if not isinstance(each, RejectedRow)]
    rejected = Counter(each.reason for each in read if isinstance(each, RejectedRow))
    found = _identify(file, prices)
    shown = sorted(prices, key=lambda price: found[price.source_id].rank)
    return {
        "products": reader.rows + reader.unread,
        "currencies": dict(Counter(each.currency for each in prices if each.price is not None).most_common()),
        "rejected": dict(rejected.most_common(REASONS)),
        "unreadable": reader.unread + sum(count for _, count in rejected.most_common()[REASONS:]),
        **_count_outcomes(prices, found),
        "examples": [
            {
                "title": each.listed.title,
                "price": None if each.price is None else f"{each.price} {each.currency}".rstrip(),
                "wine": found[each.source_id].name,
                "note": found[each.source_id].note,
                "bottles": each.listed.packing.pack if each.listed.packing else 1,
            }
            for each in shown[:EXAMPLES]
        ],
    }


class _PreviewProduct(NamedTuple):
    """A product in a preview. It has no `wine_id` if it is unmatched or if we do not list it."""

    wine_id: str = ""
    name: str = ""
    is_known: bool = False
    is_wine: bool = True
    is_unmatched: bool = False
    note: str = ""

    @property
    def rank(self) -> tuple[bool, ...]:
        """Sorts unmatched wines before new ones, then known ones and other things."""
        return not self.is_wine, self.is_known, not self.is_unmatched


def _identify(file: CatalogueFile, prices: list[ListedPrice]) -> dict[str, _PreviewProduct]:
    """Identifies the products, by source ID."""
    found: dict[str, _PreviewProduct] = {}
    source_ids = {each.source_id for each in prices}
    identifier = identify.Identifier(file.merchant, now=file.as_of, in_file=source_ids.intersection)
    is_asked = asks_about_cases(file)
    for start in range(0, len(prices), ROWS_AT_ONCE):
        items = [identify.item_of_price(each, is_asked=is_asked) for each in prices[start : start + ROWS_AT_ONCE]]
        for item, result in zip(items, identifier.identify(items), strict=True):
            if wine := result.wine:
                is_known = wine not in identifier.changes.new_wines
                name = _name(wine) if is_known else f"New: {_name(wine)}"
                found[item.source_id] = _PreviewProduct(wine.id, name, is_known=is_known)
            else:
                note = result.unlisted or result.unmatched.removeprefix("size: ")
                is_wine = note not in (labels.NOT_A_WINE, labels.MAYBE_NOT_A_WINE)
                found[item.source_id] = _PreviewProduct(is_wine=is_wine, is_unmatched=bool(result.unmatched), note=note)
    return found


def _count_outcomes(prices: list[ListedPrice], products: Mapping[str, _PreviewProduct]) -> dict[str, int]:
    """Counts each product once: as one of DEDUCTIONS, or as a known or new wine in stock."""
    counts = dict.fromkeys((*DEDUCTIONS, "known", "new"), 0)
    in_stock: set[str] = set()
    for price in prices:
        product = products[price.source_id]
        if product.is_unmatched:
            outcome = "unclear"
        elif not product.wine_id:
            outcome = "unlisted" if product.is_wine else "not_wine"
        elif not price.in_stock:
            outcome = "sold_out"
        elif price.price is None:
            outcome = "no_price"
        elif product.wine_id in in_stock:
            outcome = "repeated"
        else:
            outcome = "known" if product.is_known else "new"
            in_stock.add(product.wine_id)
        counts[outcome] += 1
    return counts


def _name(wine: KnownWine) -> str:
    name = with_producer(wine.full_name, wine.facts.producer)
    return name if wine.size_ml == BOTTLE_ML else f"{name}, {format_size(wine.size_ml)}"


def describe(preview: Mapping[str, Any], *, currency: str = "") -> Iterator[tuple[int, str]]:
    """Yields a sum with a text for each number: the products, less those that add no wine, are the wines in stock.

    `currency` replaces that of the list.
    """
    currencies = [currency] if currency else sorted(filter(None, preview["currencies"]))
    texts = labels.PREVIEW_COUNTS
    products = texts["products_in" if currencies else "products"]
    yield preview["products"], products.format(s=pluralize(preview["products"]), currencies=" and ".join(currencies))
    for reason, count in preview["rejected"].items():
        yield -count, texts["rejected"].format(reason=reason)
    for name in ("unreadable", *DEDUCTIONS):
        if count := preview.get(name):  # older previews lack some
            yield -count, texts[name]
    wines = preview["known"] + preview["new"]
    yield wines, texts["wines"].format(known=preview["known"], new=preview["new"])


def examples(preview: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    """Yields the examples of a preview, with their prices in the reader's format."""
    for example in preview["examples"]:
        amount, _, currency = (example["price"] or "").partition(" ")
        yield {**example, "price": format_money(Decimal(amount), currency) if currency else amount}
