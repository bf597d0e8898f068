"""Describes the conditions of offers for pages and emails."""

from __future__ import annotations

from dataclasses import replace
from datetime import date, datetime, timedelta

from pricing.constants import TAX_EXCLUDED, TAX_INCLUDED
from pricing.regions.dates import format_date
from pricing.terms import Basis, Terms

BASES = {Basis.EX_VAT: "without VAT", Basis.IN_BOND: "in bond", Basis.EN_PRIMEUR: "en primeur"}
RECENTLY_SEEN = timedelta(days=3)  # shops are read daily, and merchants rest at weekends
PRODUCT_CODE = "Product code: {code}"
PHONE = "Phone: {phone}"
ENQUIRY_SUBJECT = "Enquiry: {title}"
ENQUIRY_BODY = """Hello,

I’d like to order this wine from your price list of {day}:

{details}

Is it still available at this price?

Thank you"""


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


def describe_listed_price(amount: str, key: str, tax: str, *, is_untaxed: bool) -> str:
    """Returns a price as its merchant states it, such as “£1,200.00 per case of 6, in bond”."""
    terms = Terms.parse(key)
    unit = f"case of {terms.bottles}" if terms.is_case else "bottle"
    others = describe_terms(replace(terms, bottles=1).key, is_untaxed=is_untaxed)
    return ", ".join(filter(None, (f"{amount} per {unit}", others, describe_tax(tax, is_untaxed=is_untaxed))))


def last_seen_day(seen_at: datetime, *, now: datetime) -> date | None:
    """Returns the day on which an offer was last confirmed, if that is long enough ago to mention it."""
    return seen_at.date() if now - seen_at > RECENTLY_SEEN else None


def describe_last_seen(day: date | None) -> str:
    return f"last seen {format_date(day)}" if day else ""
