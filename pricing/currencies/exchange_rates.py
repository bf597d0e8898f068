"""Converts prices by the exchange rates in the database, and loads the European Central Bank's reference rates.

Nothing is published on weekends and holidays, so a day's rate is that of the last published day before it, at most
FEED_RATE_MAX_AGE old. Loading the same rates twice changes nothing.
"""

from __future__ import annotations

import csv
import io
import lzma
import re
import zipfile
import zlib
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, date, timedelta
from decimal import ROUND_HALF_UP, Context, Decimal
from itertools import islice
from typing import NamedTuple

from django.conf import settings
from django.db import router, transaction

from jobs.lib.database import fetch_tuples
from jobs.messages import dumps
from pricing.constants import LARGEST_PRICE
from pricing.models import ExchangeRate, HeldPrice
from pricing.offers.rules import PriceObservation

CENT = Decimal("0.01")
# Enough digits for an amount of 14 times a rate of 10: nothing is rounded before the cent.
_EXACT = Context(prec=50, rounding=ROUND_HALF_UP)
ANY_AGE_DAYS = 36_500
LIST_CURRENCIES = """
SELECT currency FROM pricing_exchangerate WHERE day = (SELECT max(day) FROM pricing_exchangerate) ORDER BY currency
"""
# The euro has rows too, with the rate 1, so that it needs no special case.
FIND_RATES = """
SELECT wanted.currency, wanted.day, found.*
FROM jsonb_to_recordset(%(wanted)s::jsonb) AS wanted (currency text, day date)
CROSS JOIN LATERAL (
    SELECT rate.day, rate.per_eur, dollar.per_eur
    FROM pricing_exchangerate rate JOIN pricing_exchangerate dollar ON dollar.day = rate.day
    WHERE rate.currency = wanted.currency AND dollar.currency = 'USD'
      AND rate.day BETWEEN wanted.day - %(days)s::int AND wanted.day
    ORDER BY rate.day DESC LIMIT 1
) found
"""


@dataclass(frozen=True, slots=True)
class Rate:
    """The value of one euro on a day, in a currency and in dollars."""

    day: date
    per_eur: Decimal
    usd_per_eur: Decimal

    def to_usd(self, amount: Decimal) -> Decimal | None:
        """Converts to dollars, rounded half up to the cent; None if the result is below a cent or no valid price."""
        dollars = _EXACT.divide(_EXACT.multiply(amount, self.usd_per_eur), self.per_eur).quantize(CENT, context=_EXACT)
        return dollars if CENT <= dollars <= LARGEST_PRICE else None

    def from_usd(self, dollars: Decimal) -> Decimal:
        """Converts dollars to the currency, rounded half up to the cent."""
        return _EXACT.divide(_EXACT.multiply(dollars, self.per_eur), self.usd_per_eur).quantize(CENT, context=_EXACT)


def convert_to_usd(observations: Sequence[PriceObservation], *, any_age: bool = False) -> list[PriceObservation]:
    """Adds the price in dollars to observations in other currencies, where a rate is known.

    1 query, or none if all prices are in dollars. `any_age` accepts the last rate however old it is.
    """
    wanted = {rate_key(each) for each in observations if each.native_currency}
    if not wanted:
        return list(observations)
    rates = find_rates(wanted, any_age=any_age)
    return [_convert(observation, rates.get(rate_key(observation))) for observation in observations]


def rate_key(price: PriceObservation | HeldPrice) -> tuple[str, date]:
    """Returns the currency and the day of the rate that converts a price."""
    return price.native_currency, price.occurred_at.astimezone(UTC).date()


def _convert(observation: PriceObservation, rate: Rate | None) -> PriceObservation:
    if rate is None or observation.native_price is None:
        return observation
    return replace(observation, price_usd=rate.to_usd(observation.native_price))


def cheapest_by_wine(observations: Iterable[PriceObservation]) -> dict[str, PriceObservation]:
    """Finds the lowest price of each wine; of equal ones the first.

    Prices of one wine in several currencies are compared in dollars (1 query); those without a rate come last.
    """
    by_wine: dict[str, list[PriceObservation]] = {}
    for observation in observations:
        by_wine.setdefault(observation.wine_id, []).append(observation)
    mixed = [
        each for prices in by_wine.values() if len({each.quoted_price[0] for each in prices}) > 1 for each in prices
    ]
    converted = dict(zip(mixed, convert_to_usd(mixed), strict=True))

    def sort_key(observation: PriceObservation) -> tuple[bool, Decimal]:
        price = converted.get(observation, observation).price_usd
        return price is None, price or observation.native_price or Decimal(0)

    return {wine_id: min(prices, key=sort_key) for wine_id, prices in by_wine.items()}


def find_rates(wanted: Iterable[tuple[str, date]], *, any_age: bool = False) -> dict[tuple[str, date], Rate]:
    """Finds the rates of these currencies on these days, where there are any: 1 query."""
    rows = [{"currency": currency, "day": day} for currency, day in wanted]
    days = ANY_AGE_DAYS if any_age else settings.FEED_RATE_MAX_AGE.days
    return {
        (currency, day): Rate(*found)
        for currency, day, *found in fetch_tuples(FIND_RATES, {"wanted": dumps(rows), "days": days})
    }


def list_currencies() -> list[str]:
    """Returns the currencies that have a rate on the latest day: 1 query."""
    return [currency for (currency,) in fetch_tuples(LIST_CURRENCIES, using=router.db_for_read(ExchangeRate))]


# --- Loading rates ----------------------------------------------------------------------------------------------

ROWS_AT_ONCE = 20_000
UPSERT_RATES = """
INSERT INTO pricing_exchangerate AS stored (day, currency, per_eur, source)
SELECT day, currency, per_eur, %(source)s
FROM jsonb_to_recordset(%(rates)s::jsonb) AS new (day date, currency text, per_eur numeric)
ON CONFLICT (currency, day) DO UPDATE SET per_eur = excluded.per_eur, source = excluded.source
    WHERE stored.per_eur <> excluded.per_eur
RETURNING xmax = 0
"""


class PublishedRate(NamedTuple):
    """The value of one euro on a day, in one currency."""

    day: date
    currency: str
    per_eur: Decimal


class LoadedRates(NamedTuple):
    """How many rates were new, corrected, or known already."""

    added: int
    corrected: int
    known: int


def save_rates(published: Iterable[PublishedRate], *, source: str) -> LoadedRates:
    """Stores published rates, all or none."""
    total, is_new = 0, []
    rates = iter(published)
    with transaction.atomic():
        while chunk := list(islice(rates, ROWS_AT_ONCE)):
            rows = fetch_tuples(UPSERT_RATES, {"rates": dumps(chunk), "source": source})
            is_new += [added for (added,) in rows]
            total += len(chunk)
    return LoadedRates(added=sum(is_new), corrected=len(is_new) - sum(is_new), known=total - len(is_new))


# --- The ECB's files --------------------------------------------------------------------------------------------

# https://www.ecb.europa.eu/stats/eurofxref/ has `eurofxref.csv` (one day, “28 November 2025”, spaces after commas)
# and `eurofxref-hist.csv` (all days since 1999, “2025-11-28”, N/A where a currency had no rate). Lines end with a
# comma, and both files also come zipped. A file is read whole, or the error names the line.

LARGEST_FILE = 50_000_000  # bytes, unpacked; all days since 1999 are under 3,000,000
_MONTHS = (
    *("January", "February", "March", "April", "May", "June"),
    *("July", "August", "September", "October", "November", "December"),
)
_DAY = re.compile(r"[0-9]{4}-[0-9]{2}-[0-9]{2}")
_DAY_IN_WORDS = re.compile(r"([0-9]{1,2}) ([A-Z][a-z]+) ([0-9]{4})")
_CURRENCY = re.compile(r"[A-Z]{3}")
_RATE = re.compile(r"[0-9]{1,9}(?:\.[0-9]{1,8})?")
_NO_RATE = frozenset({"N/A", ""})
# Raised for a damaged zip, and by its compression methods for damaged contents.
_BROKEN_ZIP = (
    *(zipfile.BadZipFile, EOFError, NotImplementedError, RuntimeError, ValueError),
    *(zlib.error, lzma.LZMAError, OSError),
)


class RatesError(Exception):
    """The file cannot be loaded; the message says which line and why."""


def read_ecb_file(content: bytes, *, today: date) -> list[PublishedRate]:
    """Reads all rates of a file, zipped or not, and adds the euro with 1 for each day. Raises RatesError."""
    lines = csv.reader(io.StringIO(_decode_file(content), newline=""), skipinitialspace=True)
    rates: list[PublishedRate] = []
    seen: set[date] = set()
    try:
        currencies = _read_header(next(lines, []))
        for row in lines:
            if not any(row):
                continue
            day = _read_day(row[0], lines.line_num, today)
            if day in seen:
                raise RatesError(f"line {lines.line_num}: {day} is in the file twice.")
            seen.add(day)
            rates.append(PublishedRate(day, "EUR", Decimal(1)))
            rates += _read_row(day, row[1:], currencies, lines.line_num)
    except csv.Error as error:
        raise RatesError(f"line {lines.line_num}: this is not CSV: {error}.") from None
    if not rates:
        raise RatesError("The file has no exchange rates.")
    return rates


def _decode_file(content: bytes) -> str:
    if content.startswith(b"PK"):
        content = _unzip(content)
    if len(content) > LARGEST_FILE:
        raise RatesError(f"The file has more than {LARGEST_FILE:,} bytes, so it is not a file of exchange rates.")
    try:
        return content.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        line = content.count(b"\n", 0, error.start) + 1
        raise RatesError(f"line {line}: this is not text in UTF-8.") from None


def _unzip(content: bytes) -> bytes:
    try:
        with zipfile.ZipFile(io.BytesIO(content)) as packed:
            inside = [each for each in packed.infolist() if each.filename.lower().endswith(".csv")]
            if len(inside) != 1:
                raise RatesError(f"The zip archive has {len(inside)} CSV files instead of one.")
            with packed.open(inside[0]) as file:
                return file.read(LARGEST_FILE + 1)
    except _BROKEN_ZIP as error:
        raise RatesError(f"The zip archive cannot be read: {error}.") from None


def _read_header(header: list[str]) -> list[str]:
    names = [name.strip() for name in header]
    if not names or names[0] != "Date":
        raise RatesError("line 1: the first column is not “Date”, so this is not the ECB's file.")
    currencies = names[1:-1] if names[-1] == "" else names[1:]
    for name in currencies:
        if not _CURRENCY.fullmatch(name) or name == "EUR" or currencies.count(name) > 1:
            raise RatesError(f"line 1: the column {name[:20]!r} is not a currency code, or appears twice.")
    if "USD" not in currencies:
        raise RatesError("line 1: there is no column USD, which is needed to convert prices.")
    return currencies


def _read_row(day: date, cells: list[str], currencies: list[str], line: int) -> Iterator[PublishedRate]:
    values = [cell.strip() for cell in cells]
    if len(values) < len(currencies) or any(values[len(currencies) :]):
        raise RatesError(
            f"line {line}: the number of values is {len(values)}, but the number of currencies is {len(currencies)}."
        )
    for currency, value in zip(currencies, values, strict=False):
        if value in _NO_RATE:
            continue
        rate = Decimal(value) if _RATE.fullmatch(value) else Decimal(0)
        if rate <= 0:
            raise RatesError(f"line {line}, {currency}: {value[:20]!r} is not an exchange rate.")
        yield PublishedRate(day, currency, rate)


def _read_day(text: str, line: int, today: date) -> date:
    words = _DAY_IN_WORDS.fullmatch(text.strip())
    try:
        if words:
            day = date(int(words[3]), _MONTHS.index(words[2]) + 1, int(words[1]))
        else:
            day = date.fromisoformat(text.strip() if _DAY.fullmatch(text.strip()) else "")
    except ValueError:
        message = f"line {line}: {text[:30]!r} is not a date such as 2025-11-28 or 28 November 2025."
        raise RatesError(message) from None
    if day > today + timedelta(days=1):
        raise RatesError(f"line {line}: {day} is in the future.")
    return day
