"""Keeps what a notification or a decision says about its offer besides the price, as JSON. Pure."""

from __future__ import annotations

from dataclasses import asdict
from datetime import date
from decimal import Decimal
from typing import Any, NamedTuple

from pricing.money.conversion import Converted, CurrencyAmount
from pricing.offers.enquiry import Enquiry
from pricing.offers.labels import describe_last_seen, describe_terms
from pricing.terms import PLAIN

DAYS = frozenset({"rate_day", "last_seen_on", "lowest_on"})  # the facts that are dates


class OfferFacts(NamedTuple):
    """The conditions of an offer, and the merchant's own amounts where they are not in the alert's currency.

    The originals are those of the price, of the offer's price before it, and of the alert's last price. `rate_day` is
    the date of the exchange rate. `case_price` is in the merchant's currency. `title` is the merchant's, in quotes.
    `last_seen_on` is set if the offer had not been confirmed for days. `usual` and `lowest` are the wine's usual price
    and its lowest before, written by `dump_amount`. `highest` is the price that the alert had noted before.
    `enquiry` is set if the offer has no link.
    """

    terms: str = PLAIN
    is_untaxed: bool = False
    tax: str = ""
    country: str = ""
    original: CurrencyAmount | None = None
    old_original: CurrencyAmount | None = None
    last_original: CurrencyAmount | None = None
    highest: CurrencyAmount | None = None
    case_price: CurrencyAmount | None = None
    rate_day: date | None = None
    usual: str = ""
    lacks_usual: bool = False  # the history is too short for one
    lowest: str = ""
    lowest_on: date | None = None
    title: str = ""
    last_seen_on: date | None = None
    enquiry: Enquiry | None = None

    @property
    def terms_label(self) -> str:
        return describe_terms(self.terms, is_untaxed=self.is_untaxed)

    @property
    def last_seen_label(self) -> str:
        return describe_last_seen(self.last_seen_on)

    def to_json(self) -> dict[str, Any] | None:
        """Returns the facts that are known, or None without any."""
        return {name: _as_json(value) for name, value in zip(self._fields, self, strict=True) if value} or None

    @classmethod
    def from_json(cls, stored: dict[str, Any] | None) -> OfferFacts:
        known = {name: value for name, value in (stored or {}).items() if name in cls._fields}
        amounts = {
            name: CurrencyAmount(Decimal(value[0]), value[1])
            for name, value in known.items()
            if isinstance(value, list)
        }
        days = {name: date.fromisoformat(value) for name, value in known.items() if name in DAYS}
        values: dict[str, Any] = {**known, **amounts, **days}
        if "enquiry" in known:
            values["enquiry"] = Enquiry(**known["enquiry"])
        return cls(**values)


NO_FACTS = OfferFacts()


def _as_json(value: Any) -> Any:
    if isinstance(value, CurrencyAmount):
        return [f"{value.amount:f}", value.currency]
    if isinstance(value, Enquiry):
        return asdict(value)
    return value.isoformat() if isinstance(value, date) else value


def original(amount: Decimal | None) -> CurrencyAmount | None:
    return amount.original if isinstance(amount, Converted) else None


def marked(amount: Decimal, original: CurrencyAmount | None) -> Decimal:
    """Returns a stored amount as the converted one that it was, if it has an original."""
    return Converted(amount, original) if original else amount
