"""Defines the price events: what pricing publishes and how every consumer reads it. Schemas are in event_schemas.py.

Four fields of `wine.price_changed` are its contract: `event_id`, `wine_id`, `new_price_usd`, `occurred_at`. The others
are for convenience and may change, except that `currency` is always there and checked: a price in another currency in a
field for dollars would be an error.

The four events about offers are about single bottles at ordinary prices. For offers on other terms, each has a twin
with SPECIAL_TERMS after its type and with the field `terms`, so that no consumer takes a price in bond for a bottle's.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from types import MappingProxyType
from typing import Any

from jobs.errors import PermanentError
from jobs.messages import Message, NewMessage
from pricing.constants import CURRENCIES, LARGEST_NATIVE_PRICE, LARGEST_PRICE, PRICE_CURRENCY
from pricing.terms import PLAIN, Terms
from pricing.times import format_time, parse_time

PRICE_CHANGED = "wine.price_changed"
LATE_PRICE_OBSERVED = "wine.late_price_observed"  # the same body, for a price that arrived after a newer one
OFFER_WITHDRAWN = "wine.offer_withdrawn"
OFFER_RETURNED = "wine.offer_returned"
SPECIAL_TERMS = ".special_terms"
WINE_DESCRIBED = "wine.described"  # a wine was created, renamed or retired
WINE_CORRECTED = "wine.corrected"  # an operator moved offers and their history to or from a wine
WINE_INDEXED = "wine.indexed"  # search finds a wine for the first time, or by other words than before
WINE_REINDEXED = "wine.reindexed"  # comes before that if search only knows other places, grapes or tags
WINE_REGROUPED = "wine.regrouped"  # a wine has other vintages and sizes than before
REFRESH_CATALOGUE = "refresh_catalogue"  # a command: import a merchant's catalogue file, or continue
FETCH_PICTURE = "fetch_picture"  # a command: fetch a merchant's picture of a wine
CHECK_SOURCE = "check_source"  # a command: read the price list of a shop that we follow
CHECK_PRODUCTS = "check_products"  # a command: ask such a shop for the products that its webhooks have changed
READ_PAGE = "read_page"  # a command: read a product page that a user added for an alert

CORRECTION_ATTRIBUTE = "correction"  # on a price that is published because of a correction, and has not changed
READ_AGAIN = "columns"  # its value if a price list was misread. Otherwise that is the ID of an operator's correction
READ_AGAIN_FOR_HISTORY = "history"  # its value on an earlier price of such a list, which changes no offer on sale
# On the events of an offer that lapses, and of its return: when we ended it, by our clock.
LAPSE_ATTRIBUTE = "lapsed"
AFTER_LAPSE_ATTRIBUTE = "after_lapse"  # on the event of a lapsed offer that turns out to be sold out
RETURN_ATTRIBUTE = "returned"  # on the events of an offer that had sold out, and returns at another price
FILE_ATTRIBUTE = "catalogue_file"  # the ID of the price list that has brought the event
SEVERAL_ATTRIBUTE = "one_of_several"  # on the events of offers that a merchant has changed together
SENT_WINE_ATTRIBUTE = "sent_wine_id"  # on a price that a merchant sent under the ID of a merged wine

LONGEST_ID = 40  # like the columns of wine and merchant ids
NO_ATTRIBUTES: Mapping[str, str] = MappingProxyType({})


def on_any_terms(*types: str) -> tuple[str, ...]:
    """Returns these types of events about offers, and their twins for offers on special terms."""
    return (*types, *(type_ + SPECIAL_TERMS for type_ in types))


AVAILABILITY_TYPES = on_any_terms(OFFER_WITHDRAWN, OFFER_RETURNED)
LATE_TYPES = on_any_terms(LATE_PRICE_OBSERVED)


@dataclass(frozen=True)
class PriceChanged:
    """A merchant's price of a wine has changed. `old_price_usd` is None for the first price.

    A price in another currency is also in `native_price` and `native_currency`. `terms` is the key of the Terms.
    """

    event_id: str
    wine_id: str
    wine_name: str
    merchant_id: str
    old_price_usd: Decimal | None
    new_price_usd: Decimal
    currency: str
    occurred_at: datetime
    native_price: Decimal | None = None
    native_currency: str = ""
    old_native_price: Decimal | None = None
    old_native_currency: str = ""
    terms: str = PLAIN

    def as_message(self, type_: str = PRICE_CHANGED, attributes: Mapping[str, str] = NO_ATTRIBUTES) -> NewMessage:
        """Returns the message to publish, with the wine's id as its key."""
        details = {
            "old_price_usd": None if self.old_price_usd is None else _cents(self.old_price_usd),
            "new_price_usd": _cents(self.new_price_usd),
            "currency": self.currency,
        }
        if self.old_native_price is not None:
            details |= {
                "old_native_price": _cents(self.old_native_price),
                "old_native_currency": self.old_native_currency,
            }
        return _message(self, type_, details, attributes)

    @classmethod
    def parse(cls, message: Message) -> PriceChanged:
        """Reads a price event. Raises a PermanentError that names all of its errors."""
        fields = _EventFields(message)
        native_price, native_currency = fields.native("native_price", "native_currency")
        old_native_price, old_native_currency = fields.native("old_native_price", "old_native_currency")
        event = cls(
            event_id=fields.text("event_id"),
            wine_id=fields.text("wine_id", longest=LONGEST_ID),
            new_price_usd=fields.price("new_price_usd"),
            occurred_at=fields.time("occurred_at"),
            currency=fields.currency(),
            wine_name=fields.optional_text("wine_name"),
            merchant_id=fields.optional_text("merchant_id"),
            old_price_usd=parse_number(fields.body.get("old_price_usd")),
            native_price=native_price,
            native_currency=native_currency,
            old_native_price=old_native_price,
            old_native_currency=old_native_currency,
            terms=fields.terms(),
        )
        fields.raise_errors()
        return event


@dataclass(frozen=True)
class AvailabilityChanged:
    """A merchant no longer offers a wine, or offers it again. `price_usd` is the last price, or the new one.

    `why` is for people. `is_lapse`: we can no longer confirm the offer, which may still be on sale. If the offer
    returned at another price, `price_event_id` is the `wine.price_changed` for it.
    """

    event_id: str
    type: str
    wine_id: str
    wine_name: str
    merchant_id: str
    price_usd: Decimal
    occurred_at: datetime
    why: str = ""
    price_event_id: str = ""
    native_price: Decimal | None = None
    native_currency: str = ""
    terms: str = PLAIN
    is_lapse: bool = False

    @property
    def offered(self) -> bool:
        return self.type == OFFER_RETURNED

    def as_message(self, attributes: Mapping[str, str] = NO_ATTRIBUTES) -> NewMessage:
        details = {"price_usd": _cents(self.price_usd), "currency": PRICE_CURRENCY}
        optional = {"why": self.why, "is_lapse": self.is_lapse, "price_event_id": self.price_event_id}
        known = {name: value for name, value in optional.items() if value}
        return _message(self, self.type, details | known, attributes)

    @classmethod
    def parse(cls, message: Message) -> AvailabilityChanged:
        """Reads an availability event, like PriceChanged.parse. The merchant and the price are required here."""
        fields = _EventFields(message)
        native_price, native_currency = fields.native("native_price", "native_currency")
        event = cls(
            event_id=fields.text("event_id"),
            wine_id=fields.text("wine_id", longest=LONGEST_ID),
            merchant_id=fields.text("merchant_id", longest=LONGEST_ID),
            price_usd=fields.price("price_usd"),
            occurred_at=fields.time("occurred_at"),
            type=message.type.removesuffix(SPECIAL_TERMS),
            wine_name=fields.optional_text("wine_name"),
            why=fields.optional_text("why"),
            price_event_id=fields.optional_text("price_event_id"),
            native_price=native_price,
            native_currency=native_currency,
            terms=fields.terms(),
            is_lapse=fields.body.get("is_lapse") is True,
        )
        fields.currency()
        fields.raise_errors()
        return event


def _message(
    event: PriceChanged | AvailabilityChanged, type_: str, details: dict[str, Any], attributes: Mapping[str, str]
) -> NewMessage:
    if event.native_price is not None:
        details |= {"native_price": _cents(event.native_price), "native_currency": event.native_currency}
    if event.terms:
        details["terms"] = event.terms
        type_ = type_.removesuffix(SPECIAL_TERMS) + SPECIAL_TERMS
    body = {
        "event_id": event.event_id,
        "type": type_,
        "occurred_at": format_time(event.occurred_at),
        "wine_id": event.wine_id,
        "wine_name": event.wine_name,
        "merchant_id": event.merchant_id,
        **details,
    }
    return NewMessage(type=type_, key=event.wine_id, body=body, event_id=event.event_id, attributes=dict(attributes))


def _cents(price: Decimal) -> Decimal:
    return price.quantize(Decimal("0.01"))


class _EventFields:
    """Reads the fields of an event's body. Errors are collected, so that one PermanentError names all of them."""

    def __init__(self, message: Message) -> None:
        self.body: Any = message.body
        self.type = message.type
        self.errors: list[str] = []
        if not isinstance(self.body, dict):
            raise PermanentError("body not an object")

    def raise_errors(self) -> None:
        if self.errors:
            raise PermanentError("; ".join(self.errors))

    def text(self, name: str, *, longest: int | None = None) -> str:
        value = self.body.get(name)
        if value is None or value == "":
            self.errors.append(f"{name} required")
        elif not isinstance(value, str):
            self.errors.append(f"{name} not text")
        elif longest is not None and len(value) > longest:
            self.errors.append(f"{name} longer than {longest}")
        else:
            return value
        return ""

    def optional_text(self, name: str) -> str:
        value = self.body.get(name)
        return value if isinstance(value, str) else ""

    def price(self, name: str) -> Decimal:
        value = self.body.get(name)
        price = parse_number(value)
        if value is None:
            self.errors.append(f"{name} required")
        elif price is None:
            self.errors.append(f"{name} {_quote(value)} not a number")
        elif not 0 < price <= LARGEST_PRICE:
            self.errors.append(f"{name} {_quote(price)} not above 0 and at most {LARGEST_PRICE}")
        elif price != _cents(price):
            self.errors.append(f"{name} {_quote(price)} has more than two decimals")
        return price or Decimal(0)

    def native(self, price_name: str, currency_name: str) -> tuple[Decimal | None, str]:
        """Returns a price in the merchant's currency. It is only for convenience, so an unusable one is ignored."""
        if price_name not in self.body:
            return None, ""
        price, currency = parse_number(self.body[price_name]), self.optional_text(currency_name)
        is_valid = price is not None and 0 < price <= LARGEST_NATIVE_PRICE and price == _cents(price)
        return (price, currency) if is_valid and currency in CURRENCIES and currency != PRICE_CURRENCY else (None, "")

    def terms(self) -> str:
        if not self.type.endswith(SPECIAL_TERMS):
            return PLAIN
        key = self.text("terms")
        try:
            Terms.parse(key)
        except ValueError:
            self.errors.append(f"terms {_quote(key)} not known")
        return key

    def time(self, name: str) -> datetime:
        value = self.body.get(name)
        try:
            return parse_time(value if isinstance(value, str) else "")
        except ValueError:
            is_missing = value is None or value == ""
            self.errors.append(f"{name} required" if is_missing else f"{name} {_quote(value)} not an RFC 3339 time")
            return datetime.min  # noqa: DTZ901  (raise_errors follows)

    def currency(self) -> str:
        value = self.body.get("currency")
        if value is None or value == "":
            self.errors.append("currency required")
        elif not isinstance(value, str) or value not in CURRENCIES:
            self.errors.append(f"currency {_quote(value)} not ISO-4217")
        elif value != PRICE_CURRENCY:
            self.errors.append(f"currency {_quote(value)} not {PRICE_CURRENCY}, which the prices are in")
        return PRICE_CURRENCY


def lapse_time(attributes: Mapping[str, str]) -> datetime | None:
    """Returns the time in LAPSE_ATTRIBUTE, or None if the event has nothing to do with a lapse."""
    return parse_time(attributes[LAPSE_ATTRIBUTE]) if LAPSE_ATTRIBUTE in attributes else None


def is_only_history(message: Message) -> bool:
    """Returns whether an event corrects an earlier list. It avoids parsing the attributes of other events."""
    is_marked = CORRECTION_ATTRIBUTE in (message.attributes_text or "")
    return is_marked and message.attributes.get(CORRECTION_ATTRIBUTE) == READ_AGAIN_FOR_HISTORY


def is_part_of_list(attributes: Mapping[str, str]) -> bool:
    """Returns whether an event came with others, in a file or a request."""
    return SEVERAL_ATTRIBUTE in attributes or FILE_ATTRIBUTE in attributes


def parse_number(value: Any) -> Decimal | None:
    """Converts a JSON number to Decimal. Returns None for anything else, even True, an int in Python."""
    if isinstance(value, bool) or not isinstance(value, int | Decimal):
        return None
    return Decimal(value)


def _quote(value: Any) -> str:
    """Shows a value in an error message, cut to 60 characters."""
    return (str(value) if isinstance(value, Decimal) else repr(value))[:60]
