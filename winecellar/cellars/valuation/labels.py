"""Holds the texts about values and their sources. Pure."""

from __future__ import annotations

from datetime import date
from decimal import Decimal

from winecellar.cellars.valuation.value_changes import ValueChange
from winecellar.cellars.valuation.worth import Worth
from winecellar.cellars.value_sources import SOURCE_GROUPS, Source

# Below a value in a table.
SOURCES = {
    Source.OWN: "your estimate",
    Source.OFFER: "lowest shop price",
    Source.LAST_OFFER: "last shop price, {when}",
    Source.IMPORTED: "from your file, {when}",
    Source.PAID: "price you paid",
    Source.NONE: "no price yet",
}
# Beside the current value of a bottle.
SOURCE_SENTENCES = {
    Source.OWN: "This is your own estimate.",
    Source.OFFER: "This is the lowest shop price today.",
    Source.LAST_OFFER: "This is the last shop price, from {when}.",
    Source.IMPORTED: "This is the value in your file, from {when}.",
    Source.PAID: "This is the price you paid.",
    Source.NONE: "We have no price for this wine yet. Add your own estimate to include it in your cellar’s value.",
}
# Beside the total, after a number of bottles, by the value of `show` that lists them.
VALUED_BY = {
    "by-shops": "at shop prices",
    "by-estimate": "at your own estimate",
    "by-file": "at the value in your file",
    "by-price-paid": "at the price you paid",
    "unvalued": "without a price",
}
CAUSES = {
    "price": "Prices",
    "rate": "Exchange rate",
    "added": "Bottles added",
    "removed": "Bottles removed",
    "matched": "Newly valued by shops",
    "revalued": "Your estimates and other changes",
}


def format_source(source: Source, seen_on: date | None, day: date) -> str:
    """Returns, for example, “last shop price, 12 days ago”. `day` is that of the valuation."""
    return SOURCES[source].format(when=seen_on and _format_age(seen_on, day))


def describe_source(source: Source, seen_on: date | None, day: date) -> str:
    """Returns a sentence about the current value of a bottle."""
    return SOURCE_SENTENCES[source].format(when=seen_on and _format_age(seen_on, day))


def _format_age(seen_on: date, day: date) -> str:
    days = max((day - seen_on).days, 0)
    if days > 90:
        return f"{seen_on:%b %Y}"
    return {0: "today", 1: "yesterday"}.get(days, f"{days} days ago")


def list_sources(worth: Worth) -> list[tuple[str, int, str]]:
    """Returns what a total rests on: the value of `show`, the number of bottles, and the words after it."""
    counts = {show: sum(worth.by_source[source] for source in sources) for show, sources in SOURCE_GROUPS.items()}
    return [(show, count, VALUED_BY[show]) for show, count in counts.items() if count]


def list_causes(change: ValueChange) -> list[tuple[str, str, Decimal]]:
    """Returns the causes that changed the value, with their label and amount, the largest first."""
    amounts = [(cause, label, change.amount(cause)) for cause, label in CAUSES.items()]
    return sorted((row for row in amounts if row[2]), key=lambda row: -abs(row[2]))
