"""Writes the percentages and periods that both the rules' reasons and the labels have. Pure."""

from decimal import Decimal


def format_percent(percent: Decimal) -> str:
    """Returns “10%” or “12.5%”."""
    return f"{percent:.1f}".removesuffix(".0") + "%"


def format_days(count: int) -> str:
    """Returns “1 day” or “90 days”."""
    return "1 day" if count == 1 else f"{count} days"
