"""Writes the subjects of daily and weekly summaries."""

from __future__ import annotations

import re
from decimal import ROUND_HALF_UP, Decimal

from alerts.deliver.digest.content import Week
from pricing.text import one_line

LONGEST_NAME = 60  # characters of a wine's name in the subject, which is what phones show
SIZE_NOTE = re.compile(r" \([^()]{1,30} c?l\)$")  # summaries store a name together with its size


def daily_subject(week: Week) -> str:
    """Returns a subject such as “Ch. Montrose 2016 and 2 more are at your price”."""
    first, more = _shorten(week.fired[0].name), week.fired_count - 1
    if any(line.target is None for line in week.fired):
        return f"{first} and {more} more match your alerts" if more else f"{first} matches your alert"
    return f"{first} and {more} more are at your price" if more else f"{first} is at your price"


def weekly_subject(week: Week) -> str:
    """Returns a subject such as “Your week: Ch. Montrose 2016 is reduced by 18%, 2 alerts”."""
    news = []
    if week.drops:
        wine, more = _shorten(week.drops[0].name), week.drop_count - 1
        percent = week.drops[0].percent.quantize(Decimal(1), ROUND_HALF_UP)  # as the email rounds it
        news.append(f"{wine} and {more} more are reduced" if more else f"{wine} is reduced by {percent}%")
    if week.fired_count:
        news.append("1 alert" if week.fired_count == 1 else f"{week.fired_count} alerts")
    if news:
        return f"Your week: {', '.join(news)}"
    if week.of_my_producers:
        first, *others = week.of_my_producers
        wine = f"{_shorten(first.name)} is {'reduced' if first.before else 'new'}"
        return f"Your week: {wine}, and more from your producers" if others else f"Your week: {wine}"
    return "Your week: what to drink next" if week.has_reminder else "Your week: your cellar’s value changed"


def _shorten(name: str) -> str:
    """Cuts a wine's name, but keeps its size."""
    whole = one_line(name)
    without_size = SIZE_NOTE.sub("", whole)
    return without_size[:LONGEST_NAME] + whole.removeprefix(without_size)
