"""Reads the filters of a cellar's lists from an address, and describes them and the headings that sort."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from typing import Any, NamedTuple

from django.core.exceptions import BadRequest
from django.http import HttpRequest

from pricing.models import Wine
from winecellar.cellars.lists import labels
from winecellar.cellars.lists.filters import ASPECTS, EXCLUDING, REVERSED, UNKNOWN, ListFilter
from winecellar.cellars.lists.overview import ListOverview
from winecellar.cellars.lists.stock import is_descending
from winecellar.cellars.views.helpers import get_query_text

COMMON_COLOURS = 3  # as many as fit in one line of a phone


class Heading(NamedTuple):
    """A column's heading. `sort` is the order that it links to, and `direction` is set if the list is sorted by it."""

    column: str
    label: str
    sort: str = ""
    direction: str = ""


def read_diary_filter(request: HttpRequest) -> ListFilter:
    return ListFilter(
        search=get_query_text(request, "q"),
        colour=get_query_text(request, "colour"),
        region=get_query_text(request, "region"),
        vintage=get_query_text(request, "vintage"),
        rating=get_query_text(request, "rating"),
        sort=get_query_text(request, "sort"),
    )


def read_stock_filter(request: HttpRequest) -> ListFilter:
    shared = read_diary_filter(request)
    excluded = {aspect: values for aspect in ASPECTS if (values := request.GET.getlist(EXCLUDING + aspect))}
    if any("\x00" in value for values in excluded.values() for value in values):
        raise BadRequest("NUL in a filter")
    return replace(
        shared,
        sort=shared.sort if shared.sort in labels.STOCK_SORTS else "",
        size=get_query_text(request, "size"),
        location=get_query_text(request, "location"),
        show=get_query_text(request, "show"),
        excluded=excluded,
    )


def describe_filters(chosen: ListFilter, overview: ListOverview, *, sorts: Mapping[str, str]) -> dict[str, Any]:
    colours = list_colours(overview.by_colour)
    return {
        "overview": overview,
        "filter": chosen,
        "is_filtered": replace(chosen, sort="") != ListFilter(),
        "applied": _list_applied(chosen),
        "order": labels.SORTED_BY.format(order=sorts[chosen.sort]) if chosen.sort and chosen.sort in sorts else "",
        "colours": colours,
        "rare_colours": [colour for colour, _ in overview.by_colour.most_common()[COMMON_COLOURS:]],
        "options": {
            "colour": [(colour, label) for colour, label, _ in colours],
            "rating": labels.RATINGS.items(),
            "region": [(region, region) for region in overview.regions],
            "vintage": [(vintage, vintage) for vintage in overview.vintages],
            "size": [(size, labels.name_value("size", size)) for size in map(str, overview.sizes)],
            "location": [(_spell_as_chosen(location, chosen), location) for location in overview.locations],
            "show": labels.SHOWN.items(),
            "sort": sorts.items(),
        },
    }


def _spell_as_chosen(location: str, chosen: ListFilter) -> str:
    """Lets the page select the option “Garage” for the filter “garage”."""
    return chosen.location if chosen.location.lower() == location.lower() else location


def list_headings(chosen: ListFilter | None = None) -> list[Heading]:
    """Returns the headings of a table of bottles. Those of a `chosen` list sort it, and reverse its present order."""
    headings = []
    for column, label in labels.COLUMNS.items():
        if chosen is None:
            headings.append(Heading(column, label))
        elif column != chosen.column:
            headings.append(Heading(column, label, column))
        else:
            sort = column if chosen.is_reversed else REVERSED + column
            headings.append(Heading(column, label, sort, "descending" if is_descending(chosen) else "ascending"))
    return headings


def list_colours(counts: Counter[str]) -> list[tuple[str, str, int]]:
    """Returns the colours that a list has, with their label and count."""
    colours = [colour for colour in (*Wine.Colour.values, UNKNOWN) if counts[colour]]
    return [(colour, labels.name_value("colour", colour), counts[colour]) for colour in colours]


def _list_applied(chosen: ListFilter) -> list[str]:
    """Names the folded filters that are in use."""
    applied = [
        labels.RATINGS.get(chosen.rating),
        *(labels.describe_choice(aspect, getattr(chosen, aspect)) for aspect in ("region", "vintage", "size")),
        *(labels.describe_exclusion(aspect, values) for aspect, values in chosen.excluded.items()),
        chosen.location,
        labels.SHOWN.get(chosen.show),
    ]
    return list(filter(None, applied))
