"""Formats delivery addresses, and calculates shipping costs, tax and commission. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from decimal import ROUND_DOWN, ROUND_HALF_UP, Decimal
from typing import NamedTuple

from django.core.exceptions import ValidationError

from pricing.constants import CURRENCIES
from pricing.countries import COUNTRIES
from pricing.money import CENT
from pricing.money.amount_text import split_amount
from pricing.money.amounts import read_amount
from pricing.money.currency_marks import currencies_of
from winecellar.purchases import labels
from winecellar.purchases.payments.minor_units import smallest_amount

POSTCODE_LAST = frozenset({"AU", "CA", "GB", "HK", "IE", "IN", "NZ", "SG", "US", "ZA"})
# The countries whose carriers need each part of an address, according to Google's address data (libaddressinput).
NEEDED_IN = {
    "postcode": (
        "AS AT AU AX BE BL BR CA CH CN CZ DE DK EE ES FI FK FM FR GB GF GG GL GP GR GS GU HU IM IN IO IT JE JP KR LI LT"
        " LU LV MF MH MP MQ MX MY NC NL NO NZ PF PL PM PN PR PT PW RE RO RU SE SG SH SJ SK SM TC TR TW UA US VI WF YT"
        " ZA"
    ),
    "region": (
        "AE AS AU BR CA CN CO CR ES FM HK HN ID IN IQ IT JM JP KN KR KY MH MP MX NR PF PG PW RU SO SV TW UM US VE VI"
    ),
}
ELSEWHERE = "*"
_RATE = re.compile(r"(\*|[A-Z]{2}(?:[ ,]+[A-Z]{2})*) *: *([0-9]{1,7}(?:\.[0-9]{1,2})?) *([A-Z]{3})")


class ShippingRate(NamedTuple):
    """A merchant's shipping cost per order for a group of countries."""

    countries: frozenset[str]
    cost: Decimal
    currency: str


def format_address(address: Mapping[str, str]) -> str:
    """Returns an address as it is written on a parcel, with the phone number below; "" for no address."""
    if not address:
        return ""
    postcode, region = address["postcode"], address["region"]
    if address["country"] in POSTCODE_LAST:
        place = f"{address['city']}, {region} {postcode}" if region else f"{address['city']} {postcode}"
    else:
        place = f"{postcode} {address['city']}" + (f", {region}" if region else "")
    phone = f"Phone: {address['phone']}" if address["phone"] else ""
    lines = (address["name"], address["street"], address["details"], place, COUNTRIES[address["country"]], phone)
    return "\n".join(line.strip() for line in lines if line)


def find_missing_parts(address: Mapping[str, str]) -> list[str]:
    """Returns the names of the parts that an address needs in its country, and lacks."""
    needed = [part for part, countries in NEEDED_IN.items() if address.get("country") in countries.split()]
    return [part for part in needed if not address.get(part)]


def one_line(address: str) -> str:
    """Returns a formatted address as the buyer's form sends it back."""
    return ", ".join(address.splitlines())


def standardize_rates(text: str) -> str:
    """Rewrites typed costs as they are stored: “PL: 19,90 zł” becomes “PL: 19.90 PLN”.

    Leaves a line that is unclear, such as “SE: 99 kr”, for `read_rates` to refuse.
    """
    return "\n".join(map(_standardize_rate, text.splitlines()))


def _standardize_rate(line: str) -> str:
    destinations, _, cost = line.partition(":")
    parts = split_amount(cost)
    if parts is None or not parts.signs or _RATE.fullmatch(line.strip()):
        return line
    currencies = frozenset.intersection(*(currencies_of(sign) for sign in parts.signs))
    if len(currencies) != 1:
        return line
    try:
        return f"{destinations}: {read_amount(cost, strict=True)} {min(currencies)}"
    except ValueError:
        return line


def read_rates(text: str) -> list[ShippingRate]:
    """Reads lines such as “DE, AT: 9.90 EUR”, or “*: 45 USD” for all other countries. Raises ValidationError."""
    rates = []
    for line in filter(None, map(str.strip, text.splitlines())):
        found = _RATE.fullmatch(line)
        codes = frozenset(re.findall(r"[A-Z]{2}|\*", found[1])) if found else frozenset()
        is_known = found is not None and found[3] in CURRENCIES and codes <= {ELSEWHERE, *COUNTRIES}
        if found is None or not is_known or Decimal(found[2]) % smallest_amount(found[3]):
            raise ValidationError(labels.INVALID_SHIPPING_RATE.format(line=line))
        rates.append(ShippingRate(codes, Decimal(found[2]).quantize(CENT), found[3]))
    return rates


def add_tax(price: Decimal, percent: Decimal, currency: str) -> Decimal:
    """Returns the price of a bottle with tax, rounded to the currency's smallest unit."""
    return (price * (1 + percent / 100)).quantize(smallest_amount(currency), ROUND_HALF_UP) if percent else price


def commission_of(total: Decimal, percent: Decimal, currency: str) -> Decimal:
    """Returns the site's share of a total, rounded down to the currency's smallest unit."""
    return (total * percent / 100).quantize(smallest_amount(currency), ROUND_DOWN)


def check_rates(text: str) -> None:
    """Validates Seller.shipping_rates. Migrations refer to it by name."""
    read_rates(text)


def shipping_cost(rates: str, *, country: str, currency: str) -> Decimal | None:
    """Returns the cost of shipping an order, or None if the merchant does not ship there. Without rates it is 0."""
    if not rates.strip():
        return Decimal(0)
    known = [rate for rate in read_rates(rates) if rate.currency == currency]
    matching = [rate for code in (country, ELSEWHERE) for rate in known if code in rate.countries]
    return matching[0].cost if matching else None
