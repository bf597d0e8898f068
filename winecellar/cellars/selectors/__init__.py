"""Reads cellars, their bottles and their valuations, for pages, the weekly email and the export."""

from winecellar.cellars.selectors.bottles import (
    bottles_of_wine,
    export_lots,
    find_bottle,
    list_matched_wines,
    list_orders,
)
from winecellar.cellars.selectors.browsing import find_bottles, list_bottles, list_ready_bottles
from winecellar.cellars.selectors.cellars import find_cellar, rates_on
from winecellar.cellars.selectors.diary import find_entry, list_diary
from winecellar.cellars.selectors.overview import list_group_labels, read_overview
from winecellar.cellars.selectors.questions import count_questions, is_asked, list_questions
from winecellar.cellars.selectors.valuations import bottle_value_history, compare_with_now, list_valuations, top_movers
from winecellar.cellars.selectors.values import list_values, sum_worth
from winecellar.cellars.selectors.weekly import drink_reminders, weekly_cellar_values, weekly_price_change

__all__ = [
    "bottle_value_history",
    "bottles_of_wine",
    "compare_with_now",
    "count_questions",
    "drink_reminders",
    "export_lots",
    "find_bottle",
    "find_bottles",
    "find_cellar",
    "find_entry",
    "is_asked",
    "list_bottles",
    "list_diary",
    "list_group_labels",
    "list_matched_wines",
    "list_orders",
    "list_questions",
    "list_ready_bottles",
    "list_valuations",
    "list_values",
    "rates_on",
    "read_overview",
    "sum_worth",
    "top_movers",
    "weekly_cellar_values",
    "weekly_price_change",
]
