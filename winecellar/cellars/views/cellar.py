"""Serves the cellar's page, with its value, bottles and latest changes."""

from collections.abc import Callable
from datetime import UTC, date, datetime, timedelta

from django.core.paginator import Paginator
from django.http import HttpRequest, HttpResponse
from django.shortcuts import render
from django.utils import timezone
from django.views.decorators.http import require_safe

from pricing.names.bottle_sizes import format_size
from pricing.pictures.selectors import find_pictures
from pricing.text import fold
from pricing.views import page_number
from winecellar.cellars import labels, selectors
from winecellar.cellars.bottle_list import BottleFilter, HeldBottles, group_bottles, list_ready_bottles, sum_worth
from winecellar.cellars.models import Cellar
from winecellar.cellars.valuation_rules import Source
from winecellar.cellars.views.helpers import get_query_text, own_cellar

PAGE_SIZE = 50
LIST_LENGTH = 8  # of the short lists beside the value
MAX_GROUPS = 8
TABLE_LENGTH = 100  # rows of the table below the chart
PERIODS = {"90": timedelta(days=90), "365": timedelta(days=365)}
FILTERS = ("region", "vintage", "size", "location")
GROUPS: dict[str, Callable[[HeldBottles], str]] = {
    "Region": lambda row: row.main_region or labels.UNKNOWN_GROUP,
    "Vintage": lambda row: row.vintage_label or labels.UNKNOWN_GROUP,
    "Size": lambda row: format_size(row.size_ml),
}


@own_cellar
@require_safe
def cellar_page(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    now, today = timezone.now(), timezone.localdate()
    bottles = selectors.list_bottles(cellar, now=now)
    bottle_filter = BottleFilter(
        search=get_query_text(request, "q"),
        **{name: get_query_text(request, name) for name in FILTERS},
        show=get_query_text(request, "show"),
        sort=get_query_text(request, "sort") or "name",
    )
    filtered = bottle_filter.apply(bottles, today.year)
    page = Paginator(filtered, PAGE_SIZE).get_page(max(page_number(request), 1))
    ready = list_ready_bottles(bottles, today.year)
    unvalued = [row for row in bottles if row.source is Source.NONE]
    context = {
        "cellar": cellar,
        "bottles": bottles,
        "worth": sum_worth(bottles),
        "filter": bottle_filter,
        "filtered_count": sum(row.quantity for row in filtered),
        "page": page,
        "rows": [(row, _source_label(row, now.date()), labels.format_drink_window(row, today.year)) for row in page],
        "options": {name: _list_options(bottles, name) for name in FILTERS},
        "sorts": labels.SORTS.items(),
        "orders": selectors.list_orders(cellar),
        "ready": [(row, labels.format_drink_window(row, today.year)) for row in ready[:LIST_LENGTH]],
        "ready_count": sum(row.quantity for row in ready),
        "has_more_ready": len(ready) > LIST_LENGTH,
        "unvalued": unvalued[:LIST_LENGTH],
        "has_more_unvalued": len(unvalued) > LIST_LENGTH,
        "is_filtered": bottle_filter != BottleFilter(),
        "groups": {title: group_bottles(bottles, key, max_groups=MAX_GROUPS) for title, key in GROUPS.items()},
        **_value_context(cellar, bottles, get_query_text(request, "days"), timezone.localtime(now)),
    }
    context["pictures"] = find_pictures(row.wine_id for row in page if row.wine_id)
    return render(request, "cellar/cellar.html", context)


def _value_context(cellar: Cellar, bottles: list[HeldBottles], days: str, now: datetime) -> dict[str, object]:
    """Returns the chart of the cellar's value, and the causes of its change. Both end with the value now."""
    period, today = PERIODS.get(days, PERIODS["90"]), now.date()
    year = selectors.list_valuations(cellar, before=today, period=PERIODS["365"])
    if not year:
        return {}
    nights = [night for night in year if night.day >= today - period]
    comparison = selectors.compare_with_now(year[0], bottles, now=now.astimezone(UTC))
    causes = []
    if comparison.change:
        listed = labels.list_causes(comparison.change)
        movers = selectors.top_movers(comparison.change, [cause for cause, *_ in listed], 3)
        causes = [(label, amount, movers[cause]) for cause, label, amount in listed]
    return {
        "chart": selectors.draw_values(nights, sum_worth(bottles).value, now=now),
        "history": nights[:TABLE_LENGTH],
        "days": period.days,
        "has_longer_history": year[-1].day < today - PERIODS["90"],
        "comparison": comparison,
        "causes": causes,
    }


def _source_label(row: HeldBottles, today: date) -> str:
    """Returns where a value comes from, unless it is the usual source."""
    return "" if row.source is Source.OFFER else labels.format_source(row.source, row.seen_on, today)


def _list_options(bottles: list[HeldBottles], name: str) -> list[tuple[str, str]]:
    """Returns the values and labels of a filter."""
    if name == "size":
        return [(str(size), format_size(size)) for size in sorted({row.size_ml for row in bottles})]
    field = {"region": "main_region", "vintage": "vintage_label"}.get(name, name)
    return [(value, value) for value in sorted({getattr(row, field) for row in bottles} - {""}, key=fold)]
