"""Summarizes a stored price list for the operator who decides whether to follow the shop. Imports nothing."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import replace
from datetime import datetime
from decimal import Decimal
from typing import Any, NamedTuple

from pricing import labels
from pricing.catalogues.readers.rows import RawRow, RejectedRow
from pricing.catalogues.row_interpreter import RowInterpreter, interpret
from pricing.catalogues.row_source import CatalogueReader
from pricing.constants import PRICE_CURRENCY
from pricing.listings import identify
from pricing.models import CatalogueFile
from pricing.money.amounts import format_money
from pricing.names.bottle_sizes import BOTTLE_ML, format_size
from pricing.names.display_names import with_producer
from pricing.names.listed import ListedPrice
from pricing.names.matching import KnownWine

ROWS_AT_ONCE = 1_000
EXAMPLES = 8


def summarize(file: CatalogueFile) -> dict[str, Any]:
    """Returns the numbers of products, prices and known wines, and some examples. Raises FileRefusedError."""
    reader = CatalogueReader(file)
    try:
        rows = [row for batch in reader.batches(ROWS_AT_ONCE) for n, row in batch if n is not None]
    finally:
        CatalogueFile.objects.filter(pk=file.pk).update(sheets=reader.sheets())
    interpreter = reader.finish()
    read = [_interpret(row, interpreter, file.as_of) for row in rows]
    prices = [each for each in read if not isinstance(each, RejectedRow)]
    rejected = Counter(each.reason for each in read if isinstance(each, RejectedRow))
    found = _identify(file, prices)
    shown = sorted(prices, key=lambda price: found[price.source_id].rank)
    return {
        "products": reader.rows + reader.unread,
        "wines": sum(each.is_wine for each in found.values()),
        "prices": sum(each.price is not None for each in prices),
        "currencies": dict(Counter(each.currency for each in prices if each.price is not None).most_common()),
        "sold_out": sum(not each.in_stock for each in prices),
        "known": sum(each.is_known for each in found.values()),
        "new": len({each.wine_id for each in found.values() if not each.is_known} - {""}),
        "unclear": sum(each.is_unmatched for each in found.values()),
        "rejected": dict(rejected.most_common(3)),
        "examples": [
            {
                "title": each.listed.title,
                "price": None if each.price is None else f"{each.price} {each.currency}".rstrip(),
                "wine": found[each.source_id].name,
                "note": found[each.source_id].note,
            }
            for each in shown[:EXAMPLES]
        ],
    }


def _interpret(row: RawRow, interpreter: RowInterpreter, now: datetime) -> ListedPrice | RejectedRow:
    """Leaves out the currency if neither the list nor the shop names it, since the operator can enter it."""
    settings, style = interpreter.settings, interpreter.style
    read = interpret(row, settings, style, now)
    if settings.currency or not isinstance(read, RejectedRow) or read.field != "currency":
        return read
    assumed = interpret(row, replace(settings, currency=PRICE_CURRENCY), style, now)
    return assumed if isinstance(assumed, RejectedRow) else replace(assumed, currency="")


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
    for start in range(0, len(prices), ROWS_AT_ONCE):
        items = [
            identify.Item(each.source_id, each.listed, each.price, each.currency)
            for each in prices[start : start + ROWS_AT_ONCE]
        ]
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


def _name(wine: KnownWine) -> str:
    name = with_producer(wine.full_name, wine.facts.producer)
    return name if wine.size_ml == BOTTLE_ML else f"{name}, {format_size(wine.size_ml)}"


def describe(preview: Mapping[str, Any], *, currency: str = "") -> Iterator[tuple[int, str]]:
    """Yields the numbers of a preview, and what each of them counts. `currency` replaces that of the list."""
    currencies = [currency] if currency else sorted(filter(None, preview["currencies"]))
    texts = labels.PREVIEW_COUNTS
    yield preview["products"], texts["products"].format(wines=preview["wines"])
    yield preview["prices"], texts["prices_in" if currencies else "prices"].format(currencies=" and ".join(currencies))
    yield from ((preview[name], texts[name]) for name in ("sold_out", "known"))
    yield from ((preview[name], texts[name]) for name in ("new", "unclear") if preview[name])
    for reason, count in preview["rejected"].items():
        yield count, texts["rejected"].format(reason=reason)


def examples(preview: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    """Yields the examples of a preview, with their prices in the reader's format."""
    for example in preview["examples"]:
        amount, _, currency = (example["price"] or "").partition(" ")
        yield {**example, "price": format_money(Decimal(amount), currency) if currency else amount}
