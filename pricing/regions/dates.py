"""Writes dates and times for the reader's region. Times must be in the reader's zone already."""

from __future__ import annotations

from datetime import date, datetime

from django.utils.dateformat import format as date_format

from pricing.regions.formats import current_format


def format_day(day: date) -> str:
    """Returns “12 Nov” or “Nov 12”."""
    return date_format(day, "M\u00a0j" if current_format().is_month_first else "j\u00a0M")


def format_date(day: date) -> str:
    """Returns “12 Nov 2026” or “Nov 12, 2026”."""
    return date_format(day, "M j, Y" if current_format().is_month_first else "j M Y")


def format_month(day: date, *, with_year: bool) -> str:
    """Returns “March” or “March 2025”."""
    return date_format(day, "F Y" if with_year else "F")


def format_clock(at: datetime) -> str:
    """Returns “14:02” or “2:02 PM”."""
    return date_format(at, current_format().clock)
