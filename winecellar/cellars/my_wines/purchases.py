"""Gathers rows of bottles by their name, and gives new ones the match that their owner has chosen before.

It reads names instead of cached facts, which a large import has no time to work out.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Iterable
from typing import Any

from django.db.models import F, Q, QuerySet
from django.db.models.functions import Coalesce

from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.names.listed import MatchedBy
from winecellar.cellars.matching.candidates import BottleLabel
from winecellar.cellars.matching.fact_rules import make_name_tag
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.my_wines.own_names import OwnName, group_names, is_other_colour
from winecellar.cellars.my_wines.shared_facts import OF_VINTAGE

NAMING = ("name", "producer", "colour", "vintage", "non_vintage", "size_ml")
MATCH = ("wine", "linked_by", "relative", "merged_from", "wants_wine", "declined_wines")
CHOSEN_BY_OWNER = (
    Q(linked_by=MatchedBy.PERSON) | Q(relative__isnull=False) | Q(wants_wine=False) | ~Q(declined_wines=[])
)
ROWS_PER_UPDATE = 500


def group_by_wine(bottles: QuerySet[Bottle]) -> list[list[Bottle]]:
    """Returns the rows of each name of a wine that has several, with only their names, counts, windows and values."""
    fields = [field for fact in OF_VINTAGE for field in fact.fields]
    rows = bottles.only("cellar", "wine", "quantity", "on_order", *NAMING, *fields)
    by_name: defaultdict[tuple[str, str, str, Any], list[Bottle]] = defaultdict(list)
    for row in rows.annotate(family=Coalesce(F("wine__family_id"), F("family_id"))).order_by("pk"):
        by_name[row.name, row.producer, row.colour, row.family or row.wine_id].append(row)
    rows_of = {}
    for (name, producer, colour, family), named in by_name.items():
        label = BottleLabel(name, producer, None, False, BOTTLE_ML, colour, "", "")
        rows_of[OwnName(label, make_name_tag(name, producer), family, (named[0].pk,))] = named
    namesakes: defaultdict[Hashable, list[Bottle]] = defaultdict(list)
    for key, names in group_names(rows_of).items():
        has_one_colour = len({own.colour for own in names} - {""}) < 2
        for own in names:
            namesakes[key, own.tag, has_one_colour or own.colour] += rows_of[own]
    return [named for named in namesakes.values() if len(named) > 1]


def take_over_matches(cellar: Cellar, new: QuerySet[Bottle]) -> None:
    """Gives new rows the match of an earlier row of their name, if its owner has chosen or declined a wine.

    Call `match_changed_bottles` afterwards.
    """
    chosen = defaultdict(list)
    earlier = cellar.bottles.filter(CHOSEN_BY_OWNER).exclude(pk__in=new.values("pk"))
    for row in earlier.only("cellar", *NAMING, *MATCH).order_by("pk"):
        chosen[make_name_tag(row.name, row.producer)].append(row)
    if not chosen:
        return
    changed = []
    unsettled = new.filter(linked_by__in=("", MatchedBy.NAME))
    for row in unsettled.only("cellar", *NAMING, *MATCH):
        if source := _choose_source(row, chosen.get(make_name_tag(row.name, row.producer), ())):
            _copy_match(source, row)
            changed.append(row)
    Bottle.objects.bulk_update(changed, MATCH, batch_size=ROWS_PER_UPDATE)


def is_same_bottling(row: Bottle, other: Bottle) -> bool:
    return (row.vintage_label, row.size_ml) == (other.vintage_label, other.size_ml)


def _choose_source(row: Bottle, namesakes: Iterable[Bottle]) -> Bottle | None:
    """Returns the latest of the same vintage and size, or else of any."""
    sources = [other for other in namesakes if not is_other_colour(row.colour, other.colour)]
    if row.relative:  # its owner has just chosen this wine, so only its bottling is open
        sources = [other for other in sources if other.wine and other.wine.family_id == row.relative.family_id]
        sources = [other for other in sources if is_same_bottling(row, other)]
    return max(sources, key=lambda other: (is_same_bottling(row, other), other.pk), default=None)


def _copy_match(source: Bottle, row: Bottle) -> None:
    """Leaves the row's own vintage to matching, unless the source has the same."""
    row.wants_wine = source.wants_wine is not False
    row.declined_wines, row.merged_from = source.declined_wines, source.merged_from
    row.wine_id, row.linked_by, row.relative_id = None, "", source.relative_id
    if source.linked_by != MatchedBy.PERSON:
        return
    if is_same_bottling(row, source):
        row.wine_id, row.linked_by = source.wine_id, source.linked_by
    else:
        row.relative_id = source.wine_id
