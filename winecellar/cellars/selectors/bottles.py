"""Reads single bottles, the wines of a preview, and all bottles for the export."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from django.db.models import Q

from pricing.models import Wine
from winecellar.cellars.bottle_list import name_with_vintage
from winecellar.cellars.files.parsed_rows import BottleDetails, ConsumptionDetails, Lot
from winecellar.cellars.import_plan import STORED_DETAILS
from winecellar.cellars.models import Bottle, Cellar, Consumption, Import
from winecellar.cellars.selectors.cellars import cellar_id_of


def list_orders(cellar: Cellar) -> list[Bottle]:
    """Returns the bottles that are not delivered yet: 1 query."""
    return list(Bottle.objects.filter(cellar=cellar, on_order__gt=0))


def find_bottle(cellar: Cellar, bottle_id: int) -> Bottle:
    """Raises Bottle.DoesNotExist, also for other users' bottles. 1 query."""
    return Bottle.objects.select_related("wine", "author").get(pk=bottle_id, cellar=cellar)


def is_bottle_of(wine: Wine) -> Q:
    """Selects the bottles of a wine, in all its vintages and sizes."""
    if wine.family_id is None:
        return Q(wine=wine)
    return Q(wine__in=Wine.objects.filter(family_id=wine.family_id)) | Q(wine=None, family_id=wine.family_id)


def bottles_of_wine(*, user_id: int, wine: Wine) -> list[Bottle]:
    """Returns a user's bottles of a wine, its own vintage first and then the oldest: 1 query."""
    bottles = Bottle.objects.filter(is_bottle_of(wine), cellar=cellar_id_of(user_id), quantity__gt=0)
    return sorted(bottles.order_by("vintage", "-quantity", "pk"), key=lambda bottle: bottle.vintage != wine.vintage)


class MatchedWines(NamedTuple):
    """The wines of a previewed import, each with its name in the file. The others begin with their index."""

    matches: list[tuple[str, Wine]]
    guesses: list[tuple[int, str, Wine]]
    suggestions: list[tuple[int, str, list[Wine]]]


def list_matched_wines(import_: Import) -> MatchedWines:
    """Returns the wines that a preview has found: 1 query, or none if there are none."""
    links = {(_name_in_file(*bottle), wine_id) for *bottle, wine_id, _ in import_.links}
    wine_ids = {wine_id for _, wine_id in links} | {guess[-1] for guess in import_.guesses}
    suggestions = import_.report.get("suggestions", ())
    wine_ids.update(wine_id for *_, found in suggestions for wine_id in found)
    wines = Wine.objects.in_bulk(wine_ids) if wine_ids else {}
    return MatchedWines(
        [(name, wines[wine_id]) for name, wine_id in sorted(links) if wine_id in wines],
        [
            (number, _name_in_file(*bottle), wines[wine_id])
            for number, (*bottle, wine_id) in enumerate(import_.guesses)
            if wine_id in wines
        ],
        [
            (number, _name_in_file(*bottle), [wines[wine_id] for wine_id in found if wine_id in wines])
            for number, (*bottle, found) in enumerate(suggestions)
        ],
    )


def _name_in_file(name: str, vintage: int | None, non_vintage: bool, *_: object) -> str:
    return name_with_vintage(name, vintage, non_vintage=non_vintage)


def export_lots(cellar: Cellar) -> Iterator[Lot]:
    """Yields a cellar's bottles and its diary, for our own file format: 2 queries."""
    entries: dict[int, list[ConsumptionDetails]] = {}
    columns = ("bottle_id", *ConsumptionDetails._fields)
    diary = Consumption.objects.filter(bottle__cellar=cellar).order_by("on", "id").values_list(*columns)
    for bottle_id, *entry in diary.iterator():
        entries.setdefault(bottle_id, []).append(ConsumptionDetails(*entry))
    rows = Bottle.objects.filter(cellar=cellar).order_by("id")
    for pk, keys, quantity, on_order, wine_id, *details in rows.values_list(
        "pk", "keys", "quantity", "on_order", "wine_id", *STORED_DETAILS
    ).iterator():
        yield Lot(
            BottleDetails(*details)._replace(wine_id=wine_id or ""), quantity, keys, on_order, entries.get(pk, [])
        )
