"""Describes the conditions of offers for pages and emails."""

from __future__ import annotations

from datetime import date, datetime, timedelta

from pricing.constants import TAX_EXCLUDED, TAX_INCLUDED
from pricing.regions.dates import format_date
from pricing.terms import Basis, Terms

BASES = {Basis.EX_VAT: "without VAT", Basis.IN_BOND: "in bond", Basis.EN_PRIMEUR: "en primeur"}
RECENTLY_SEEN = timedelta(days=3)  # shops are read daily, and merchants rest at weekends


def describe_terms(key: str, *, is_untaxed: bool = False) -> str:
    """Returns what follows a price, such as “per bottle, in a case of 6, in bond”; "" for plain terms."""
    terms = Terms.parse(key)
    parts = (
        f"per bottle, in a case of {terms.bottles}" * terms.is_case,
        "in a gift box" * terms.gift_box,
        BASES.get(terms.basis or (Basis.EX_VAT if is_untaxed else Basis.ORDINARY)),
    )
    return ", ".join(filter(None, parts))


def describe_tax(tax: str, *, is_untaxed: bool) -> str:
    """Returns what is known about tax and not said by the terms."""
    if tax == TAX_INCLUDED:
        return "with tax"
    return "without sales tax" if tax == TAX_EXCLUDED and not is_untaxed else ""


def last_seen_day(seen_at: datetime, *, now: datetime) -> date | None:
    """Returns the day on which an offer was last confirmed, if that is long enough ago to mention it."""
    return seen_at.date() if now - seen_at > RECENTLY_SEEN else None


def describe_last_seen(day: date | None) -> str:
    return f"last seen {format_date(day)}" if day else ""
