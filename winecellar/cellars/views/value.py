"""Serves the page of a cellar's value: what it rests on, its chart, what changed, and its breakdown."""

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from decimal import Decimal

from django.http import HttpRequest, HttpResponse
from django.shortcuts import render
from django.utils import timezone
from django.views.decorators.http import require_safe

from winecellar.cellars.lists.breakdown import break_down
from winecellar.cellars.matching.facts import describe_cellars
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.valuation import labels, value_chart
from winecellar.cellars.valuation.history import compare_with_now, list_valuations, top_movers
from winecellar.cellars.valuation.value_changes import ValuationLine, ValueChange
from winecellar.cellars.valuation.values_now import list_values, sum_worth
from winecellar.cellars.views.helpers import get_query_text, own_cellar

MOVERS = 3  # bottles below each cause
TABLE_LENGTH = 100  # rows of the table below the chart
QUARTER, YEAR = timedelta(days=90), timedelta(days=365)


@own_cellar
@require_safe
def value_page(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    now = timezone.now()
    describe_cellars([cellar.pk])
    worth = sum_worth(cellar, now=now)
    lines = list_values(cellar, now=now)
    context = {
        "cellar": cellar,
        "worth": worth,
        "sources": labels.list_sources(worth),
        "breakdown": break_down(cellar, lines),
        **_history_context(request, cellar, lines, worth.value, timezone.localtime(now)),
    }
    return render(request, "cellar/value.html", context)


def _history_context(
    request: HttpRequest, cellar: Cellar, lines: Sequence[ValuationLine], value: Decimal, now: datetime
) -> dict[str, object]:
    """Returns the chart of the cellar's value, and the causes of its change. Both end with the value now."""
    today = now.date()
    year = list_valuations(cellar, before=today, period=YEAR)
    if not year:
        return {}
    period = YEAR if get_query_text(request, "days") == "365" else QUARTER
    nights = [night for night in year if night.day >= today - period]
    comparison = compare_with_now(year[0], lines, now=now.astimezone(UTC))
    price_change = comparison.change.by_market if comparison.change else None
    days = value_chart.list_days(nights, value_chart.DayValue(now, value, price_change))
    shows_total = get_query_text(request, "chart") == "total"
    drawn = days if shows_total else value_chart.follow_prices(days)
    return {
        "chart": value_chart.draw_values(drawn, now=now) if nights else None,
        "shows_total": shows_total,
        "history": nights[:TABLE_LENGTH],
        "price_change": price_change,
        "days": period.days,
        "has_longer_history": year[-1].day < today - QUARTER,
        "comparison": comparison,
        "causes": _list_causes(comparison.change) if comparison.change else [],
    }


def _list_causes(change: ValueChange) -> list[tuple[str, Decimal, list[tuple[Bottle, Decimal]]]]:
    causes = labels.list_causes(change)
    movers = top_movers(change, [cause for cause, _, _ in causes], MOVERS)
    return [(label, amount, movers[cause]) for cause, label, amount in causes]
