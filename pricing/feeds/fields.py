"""Checks the fields of one observation, in whichever format it came. Errors name the field. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import replace
from datetime import datetime
from decimal import Decimal
from typing import Any

from django.conf import settings

from pricing.constants import (
    CURRENCIES,
    LARGEST_NATIVE_PRICE,
    LARGEST_PRICE,
    PRICE_CURRENCY,
    TAX_EXCLUDED,
    TAX_UNKNOWN,
    TAXES,
    read_link,
)
from pricing.feeds.errors import FeedError
from pricing.feeds.strict_json import Number
from pricing.money import CENT
from pricing.names.listed import observe, read_listing
from pricing.price_rules import PriceObservation, known_details
from pricing.terms import MAX_BOTTLES, Basis, Terms
from pricing.times import parse_time

LONGEST_DELIVERY_ID = 200
LONGEST_TERMS = 100
# Plain digits: no sign, exponent, thousands separator or leading zeros. \d would match 600 other digits too.
PRICE_PATTERN = r"(?:0|[1-9][0-9]{0,11})(?:\.[0-9]{1,2})?"
WINE_ID_PATTERN = r"wn_[A-Za-z0-9_]{1,37}"
_PRICE, _WINE_ID = re.compile(PRICE_PATTERN), re.compile(WINE_ID_PATTERN)
_QUANTITY = re.compile(r"[0-9]{1,7}")
_BOTTLES = re.compile(r"[1-9][0-9]{0,2}(?:\.0+)?")
NO_TERMS = Terms()
BASES = {basis.value or "ordinary": basis for basis in Basis}
# The fields of the model OfferDetails that feeds carry. Each function checks a text, and returns "" if it is unusable.
_DETAIL_READERS: dict[str, Callable[[str], Any]] = {"url": read_link, "image_url": read_link}
LENIENT_FIELDS = frozenset({*_DETAIL_READERS, "quantity", "terms"})  # ignored if they cannot be used
OBSERVATION_FIELDS = LENIENT_FIELDS | {
    "wine_id",
    "price",
    "currency",
    "tax",
    "withdrawn",
    "occurred_at",
    "merchant_id",
}


def check_count(observations: int, field: str | None) -> None:
    """Raises FeedError if a request has more observations than allowed."""
    if observations > settings.FEED_MAX_BATCH:
        message = f"Send at most {settings.FEED_MAX_BATCH:,} observations per request."
        raise FeedError(413, "batch_too_large", message, field=field)


def check_present(value: Any, field: str, code: str) -> None:
    """Raises FeedError with this code if a required field is absent or null. `field` is its path."""
    if value is None:
        name = re.split(r"[. ]", field)[-1]
        raise FeedError(422, code, f"`{name}` is missing.", field=field)


def check_delivery_id(value: Any, field: str) -> str:
    """Returns a sender's id for a request: 1 to 200 printable characters."""
    if not isinstance(value, str) or not 1 <= len(value) <= LONGEST_DELIVERY_ID or not value.isprintable():
        raise FeedError(
            422, "invalid_event_id", f"Use 1 to {LONGEST_DELIVERY_ID} printable characters as text.", field=field
        )
    return value


def check_merchant(item: dict[str, Any], path: str, merchant_id: str) -> None:
    if "merchant_id" in item and item["merchant_id"] != merchant_id:
        raise FeedError(
            403, "forbidden_feed", "This merchant ID does not belong to your key.", field=f"{path}merchant_id"
        )


def read_observation(item: dict[str, Any], path: str, now: datetime) -> PriceObservation:
    wine_id = _wine_id(item.get("wine_id"), f"{path}wine_id")
    if withdrawn := _is_withdrawn(item, path):
        price = None
    else:
        price = read_price(item.get("price"), f"{path}price", item.get("currency"))
    if not withdrawn or "currency" in item:
        currency = _currency(item.get("currency"), f"{path}currency")
    tax = _tax(item.get("tax"), f"{path}tax")
    terms = _terms(item.get("terms"), f"{path}terms")
    when = read_time(item.get("occurred_at"), f"{path}occurred_at", now)
    if price is None:
        return PriceObservation(wine_id, None, when, withdrawn=True, terms=terms.key)
    if terms.basis in (Basis.IN_BOND, Basis.EX_VAT):
        tax = TAX_EXCLUDED
    return observe(wine_id, price, currency, when, terms=terms.key, tax=tax, quantity=_quantity(item), **_details(item))


def _terms(value: Any, field: str) -> Terms:
    """Reads the object `terms`, or a text such as “In Bond”. Anything else is ignored."""
    if not isinstance(value, dict):
        text = value.replace("_", " ")[:LONGEST_TERMS] if isinstance(value, str) else ""
        return replace(read_listing("", size=text).terms, bottles=1) if text else NO_TERMS
    basis, bottles, gift_box = (
        value.get("basis", "ordinary"),
        value.get("bottles", Number("1")),
        value.get("gift_box", False),
    )
    if not isinstance(basis, str) or basis not in BASES:
        raise FeedError(422, "invalid_terms", f"`basis` must be one of {', '.join(BASES)}.", field=f"{field}.basis")
    if not isinstance(bottles, Number) or not _BOTTLES.fullmatch(bottles.text):
        message = f"`bottles` must be a whole number from 1 to {MAX_BOTTLES}, without quotes."
        raise FeedError(422, "invalid_terms", message, field=f"{field}.bottles")
    if not isinstance(gift_box, bool):
        message = "`gift_box` must be true or false, without quotes."
        raise FeedError(422, "invalid_terms", message, field=f"{field}.gift_box")
    return Terms(BASES[basis], int(Decimal(bottles.text)), gift_box)


def _is_withdrawn(item: dict[str, Any], path: str) -> bool:
    value = item.get("withdrawn", False)
    if not isinstance(value, bool):
        raise FeedError(
            422, "invalid_withdrawn", "`withdrawn` must be true or false, without quotes.", field=f"{path}withdrawn"
        )
    if value and "price" in item:
        message = "A withdrawn offer has no price. Leave out either `price` or `withdrawn`."
        raise FeedError(422, "invalid_withdrawn", message, field=f"{path}price")
    return value


def _tax(value: Any, field: str) -> str:
    if value is None:
        return TAX_UNKNOWN
    if not isinstance(value, str) or value not in TAXES:
        raise FeedError(422, "invalid_tax", f"`tax` must be {' or '.join(TAXES)}. You can leave it out.", field=field)
    return value


def _wine_id(value: Any, field: str) -> str:
    check_present(value, field, "invalid_wine_id")
    if not isinstance(value, str) or not _WINE_ID.fullmatch(value):
        message = "A wine ID starts with wn_, followed by up to 37 letters, digits or underscores."
        raise FeedError(422, "invalid_wine_id", message, field=field)
    return value


def read_price(value: Any, field: str, currency: Any = PRICE_CURRENCY) -> Decimal:
    """Reads a price above 0 in any currency, without rounding. Raises FeedError."""
    check_present(value, field, "invalid_price")
    text = value.text if isinstance(value, Number) else value
    largest = LARGEST_NATIVE_PRICE if _is_foreign(currency) else LARGEST_PRICE
    if not isinstance(text, str) or not _PRICE.fullmatch(text) or Decimal(text) > largest:
        digits = len(str(int(largest)))
        message = f"Write the price like 1600.00, with at most {digits} digits before the point and 2 after it."
        raise FeedError(422, "invalid_price", message, field=field)
    price = Decimal(text).quantize(CENT)
    if price <= 0:
        raise FeedError(
            422, "invalid_price", "`price` must be greater than 0. Leave out wines without a price.", field=field
        )
    return price


def _is_foreign(currency: Any) -> bool:
    return isinstance(currency, str) and currency in CURRENCIES and currency != PRICE_CURRENCY


def _currency(value: Any, field: str) -> str:
    check_present(value, field, "invalid_currency")
    if not isinstance(value, str) or value not in CURRENCIES:
        message = "Use a currency code of three capital letters, such as USD."
        raise FeedError(422, "invalid_currency", message, field=field)
    return value


def read_time(value: Any, field: str, now: datetime) -> datetime:
    """Reads a time with its offset, not before FEED_EARLIEST and not ahead of our clock. Raises FeedError."""
    when = read_timestamp(value, field)
    if when.year < settings.FEED_EARLIEST:
        message = f"The time is before {settings.FEED_EARLIEST}."
        raise FeedError(422, "time_out_of_range", message, field=field)
    if when > now + settings.FEED_CLOCK_TOLERANCE:
        minutes = settings.FEED_CLOCK_TOLERANCE.total_seconds() / 60
        message = f"The time is more than {minutes:g} minutes in the future. Check your clock."
        raise FeedError(422, "time_out_of_range", message, field=field)
    return when


def read_timestamp(value: Any, field: str) -> datetime:
    check_present(value, field, "invalid_time")
    try:
        return parse_time(value if isinstance(value, str) else "")
    except ValueError:
        message = "Write the time with its time zone, such as 2030-05-17T09:30:00Z."
        raise FeedError(422, "invalid_time", message, field=field) from None


def _details(item: dict[str, Any]) -> dict[str, Any]:
    """Returns the usable details. An unusable one does not cost the merchant the price: it counts as ignored."""
    sent = {name: read(item[name]) for name, read in _DETAIL_READERS.items() if isinstance(item.get(name), str)}
    return known_details(sent)


def _quantity(item: dict[str, Any]) -> int | None:
    """Returns the number of bottles. Like a detail, an unusable one counts as an ignored field."""
    value = item.get("quantity")
    text = value.text if isinstance(value, Number) else value
    return int(text) if isinstance(text, str) and _QUANTITY.fullmatch(text) else None


def count_ignored(item: dict[str, Any], known: frozenset[str]) -> int:
    unusable = (_DETAIL_READERS.keys() & known & item.keys()) - _details(item).keys()
    if "quantity" in known & item.keys() and _quantity(item) is None:
        unusable |= {"quantity"}
    if "terms" in known & item.keys():
        terms = item["terms"]
        if isinstance(terms, dict):
            unusable |= terms.keys() - {"basis", "bottles", "gift_box"}
        elif _terms(terms, "") == NO_TERMS:
            unusable |= {"terms"}
    return len(item.keys() - known) + len(unusable)
