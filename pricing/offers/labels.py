"""Describes the conditions of offers for pages and emails."""

from __future__ import annotations

from pricing.constants import TAX_EXCLUDED, TAX_INCLUDED
from pricing.terms import Basis, Terms

BASES = {Basis.EX_VAT: "without VAT", Basis.IN_BOND: "in bond", Basis.EN_PRIMEUR: "en primeur"}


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
