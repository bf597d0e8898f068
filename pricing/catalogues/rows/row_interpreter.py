"""Interprets a row of a catalogue file: which product it is, and its price."""

from __future__ import annotations

import hashlib
import json
import re
from dataclasses import asdict, dataclass, replace
from datetime import datetime

from pricing import labels
from pricing.catalogues.readers.building.listing_details import read_details
from pricing.catalogues.readers.cells.availability import UnclearAvailabilityError, is_available, read_quantity
from pricing.catalogues.readers.cells.prices import (
    InvalidCurrencyError,
    InvalidPriceError,
    is_formula_error,
    is_no_price,
    read_currency,
    read_price,
)
from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.rows import AS_SHOWN, UNCOUNTED, RawRow, RejectedRow
from pricing.catalogues.rows.staging import DETAILS_IN_FILES
from pricing.models import CatalogueFile
from pricing.money.number_format import NumberStyle
from pricing.names import keys
from pricing.names.bottle_sizes import Packing
from pricing.names.listed import ListedPrice

# Raise it when the readers or `interpret` give other results for the same text: then every row is recorded again.
READER_VERSION = 14
# These do not change how a row is interpreted.
TEXT_SETTINGS = (
    "encoding",
    "open_end",
    "chosen_columns",
    "sheet_answers",
    "shop",
    "merchant_tax",
    "is_written_by_us",
    "is_preview",
    "has_only_wines",
)
STAND_INS = ("USD", "SEK", "JPY", "INR", "RON", "RUB")  # for each sign that several currencies have
MAX_NAME_LENGTH = 500  # of a listing's normalized name


@dataclass(frozen=True, slots=True)
class RowInterpreter:
    """Interprets the rows of one file."""

    settings: FileSettings
    style: NumberStyle

    @classmethod
    def for_file(cls, file: CatalogueFile) -> RowInterpreter:
        assert file.style is not None  # set when the file was staged
        return cls(FileSettings(**file.read_with.file), NumberStyle(**file.style))

    def read(self, raw: RawRow, now: datetime) -> ListedPrice | RejectedRow:
        """Interprets a row. In a preview, a price whose currency nobody has named yet gets the currency ""."""
        read = interpret(raw, self.settings, self.style, now)
        lacks_currency = isinstance(read, RejectedRow) and read.field == "currency" and not self.settings.currency
        if self.settings.is_preview and lacks_currency:
            for currency in STAND_INS:
                assumed = interpret(raw, replace(self.settings, currency=currency), self.style, now)
                if not isinstance(assumed, RejectedRow):
                    return replace(assumed, currency="")
        return read

    def fingerprint(self) -> int:
        """Returns a number that changes whenever a row may be interpreted in another way."""
        relevant = {name: value for name, value in asdict(self.settings).items() if name not in TEXT_SETTINGS}
        text = json.dumps([READER_VERSION, keys.VERSION, relevant, asdict(self.style)], sort_keys=True, default=dict)
        return int.from_bytes(hashlib.sha256(text.encode()).digest()[:8], "big", signed=True)


FORMULA_FIELDS = ("title", "size", "vintage", "price")  # fields that spreadsheets often compute
_WINE_ID = re.compile(r"wn_[A-Za-z0-9_]{1,37}", re.ASCII)


def interpret(raw: RawRow, settings: FileSettings, style: NumberStyle, now: datetime) -> ListedPrice | RejectedRow:
    """Converts a row to a listing with its price, or rejects it. `now` is the time of the file's prices."""
    if failed := next((field for field in FORMULA_FIELDS if is_formula_error(getattr(raw, field))), None):
        reason = labels.FORMULA_ERROR.format(cell=getattr(raw, failed)[:20])
        return RejectedRow(raw.line, failed, reason, raw.source_id)
    if raw.availability == UNCOUNTED:
        return RejectedRow(raw.line, "availability", labels.STOCK_UNCOUNTED, raw.source_id)
    try:
        in_stock = is_available(raw.availability)
    except UnclearAvailabilityError as error:
        return RejectedRow(raw.line, "availability", str(error), raw.source_id)
    if raw.wine_id and not _WINE_ID.fullmatch(raw.wine_id):
        return RejectedRow(raw.line, "wine_id", "Wine IDs start with wn_, for example wn_4417.", raw.source_id)
    price, own_price, currency = None, None, settings.currency
    if not is_no_price(raw.price):
        try:
            currency = read_currency(raw.price, row_currency=raw.currency, default=settings.currency)
            price = read_price(raw.price, style, currency=currency, unit=settings.unit)
            if raw.own_price:
                own_price = read_price(raw.own_price, style, currency=currency, unit=settings.unit)
        except InvalidCurrencyError as error:
            return RejectedRow(raw.line, "currency", str(error), raw.source_id)
        except InvalidPriceError as error:
            return RejectedRow(raw.line, "price", str(error), raw.source_id)
    listed = read_details(raw)
    if len(listed.name) > MAX_NAME_LENGTH:
        reason = labels.NAME_TOO_LONG.format(limit=MAX_NAME_LENGTH)
        return RejectedRow(raw.line, "title", reason, raw.source_id)
    if listed.packing is None and settings.unsaid_size_ml and not listed.unclear:
        listed = replace(listed, packing=Packing(1, settings.unsaid_size_ml))
    return ListedPrice(
        source_id=raw.source_id,
        listed=listed,
        price=price,
        currency=currency,
        tax=settings.tax,
        occurred_at=now,
        in_stock=in_stock,
        offer_details={name: getattr(raw, name) for name in DETAILS_IN_FILES},
        quantity=read_quantity(raw.availability),
        ends_at=datetime.fromisoformat(raw.ends_at) if raw.ends_at else None,
        system_id=raw.system_id,
        handle=raw.handle,
        shown_price=(own_price or price) if raw.price_as == AS_SHOWN else None,
    )
