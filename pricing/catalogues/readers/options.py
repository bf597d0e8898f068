"""Defines the settings for reading a merchant's catalogue files. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from types import MappingProxyType
from typing import TypedDict

from pricing.constants import CURRENCIES, TAX_UNKNOWN, TAXES
from pricing.tables.csv_cells import DELIMITERS
from pricing.tables.decoding import ENCODINGS, encoding_named

DECIMAL_SIGNS = (".", ",")
UNITS = ("currency", "cents")  # of prices


class Format(StrEnum):
    DELIMITED = "delimited"
    GOOGLE_XML = "google-xml"
    GOOGLE_TEXT = "google-text"
    SHOPIFY_TEXT = "shopify-text"
    WOOCOMMERCE_TEXT = "woocommerce-text"
    WINE_SEARCHER_XML = "wine-searcher-xml"
    WINE_SEARCHER_TEXT = "wine-searcher-text"
    VIVINO_XML = "vivino-xml"
    SHOPIFY_JSON = "shopify-json"
    WOOCOMMERCE_JSON = "woocommerce-json"


JSON_FORMATS = (Format.SHOPIFY_JSON, Format.WOOCOMMERCE_JSON)


class ColumnKind(StrEnum):
    """The kinds of columns. The readers combine those that are not fields of RawRow."""

    SOURCE_ID = "source_id"
    TITLE = "title"
    SIZE = "size"
    VINTAGE = "vintage"
    GTIN = "gtin"
    LWIN = "lwin"
    WINE_ID = "wine_id"
    PRICE = "price"
    CURRENCY = "currency"
    AVAILABILITY = "availability"
    PUBLISHED = "published"
    URL = "url"
    IMAGE_URL = "image_url"
    PRODUCER = "producer"
    CATEGORY = "category"
    COUNTRY = "country"
    REGION = "region"
    PACK = "pack"
    SALE_PRICE = "sale_price"
    SALE_DATES = "sale_dates"
    SALE_BEGINS = "sale_begins"
    SALE_ENDS = "sale_ends"
    MEASURE = "measure"
    BOTTLE_PRICE = "bottle_price"
    CASE_PRICE = "case_price"
    TITLE_REST = "title_rest"
    COLOUR = "colour"
    QUANTITY = "quantity"
    TAX = "tax"
    OFFER_TYPE = "offer_type"
    BUNDLE = "bundle"
    EXPIRY = "expiry"
    PRODUCER_ABOVE = "producer_above"
    BRAND = "brand"
    GRAPES = "grapes"
    APPELLATION = "appellation"
    STYLE = "style"
    PRICE_PER = "price_per"
    CASES = "cases"
    SEARCH_TAGS = "search_tags"
    CONDITION = "condition"
    MINIMUM = "minimum"


NO_COLUMNS: Mapping[str, str] = MappingProxyType({})


class SheetAnswers(TypedDict, total=False):
    """What a person has said of a sheet, besides the kinds of its columns."""

    unit: str  # their answer to “bottle or case?”
    unanswered: dict[str, str]  # the kinds of prices, by their keys, that they have chosen without that answer
    stock_words: dict[str, str]  # "in" or "out" for the merchant's own words: see building/stock_words.py
    is_absent: bool  # the list no longer had this sheet, so its lack of an answer holds up no other


@dataclass(frozen=True, slots=True)
class FileSettings:
    """How to read one merchant's files. Empty settings are detected from the file.

    Raises ValueError for an invalid value. Its message begins with the name of the field.
    """

    format: str = ""  # one of Format
    currency: str = ""  # of prices without one
    decimal_sign: str = ""
    delimiter: str = ""
    encoding: str = ""  # of files that are not UTF-8
    unit: str = UNITS[0]
    tax: str = TAX_UNKNOWN
    columns: Mapping[str, str] = field(default_factory=lambda: NO_COLUMNS)  # the name of the column by ColumnKind
    unsaid_size_ml: int | None = None  # the bottle size of rows without one; stored with each file under this name
    open_end: bool = False  # files end without a line break, so that a missing one does not mean a cut-off file
    # The ColumnKind or "" that a person chose, by sheet: see columns/saved_choices.py. None: the sheet is left out.
    chosen_columns: Mapping[str, Mapping[str, str] | None] = field(default_factory=dict)
    sheet_answers: Mapping[str, SheetAnswers] = field(default_factory=dict)
    shop: str = ""  # the merchant's name, which shop systems fill in as the brand of every product
    merchant_tax: str = TAX_UNKNOWN  # the merchant's own setting; without `tax`, it chooses between price columns
    is_written_by_us: bool = False  # from a shop's pages, so each price is for what its title names
    is_preview: bool = False  # a person can still answer, so we read as far as we can
    has_only_wines: bool = False  # a person has said so

    def __post_init__(self) -> None:
        allowed: tuple[tuple[str, str, frozenset[str] | set[str]], ...] = (
            ("format", self.format, {"", *Format}),
            ("currency", self.currency, {"", *CURRENCIES}),
            ("decimal_sign", self.decimal_sign, {"", *DECIMAL_SIGNS}),
            ("delimiter", self.delimiter, {"", *DELIMITERS}),
            ("encoding", encoding_named(self.encoding) or self.encoding, {"", *ENCODINGS}),
            ("unit", self.unit, set(UNITS)),
            ("tax", self.tax, {TAX_UNKNOWN, *TAXES}),
        )
        for name, value, values in allowed:
            if value not in values:
                supported = ", ".join(repr(str(each)) for each in sorted(values - {""}))
                raise ValueError(f"{name}: {getattr(self, name)!r} is not supported. Use {supported}.")
        if unknown := set(self.columns) - set(ColumnKind):
            raise ValueError(f"columns: there is no field {', '.join(sorted(unknown))}. Use {', '.join(ColumnKind)}.")
        if not _are_choices(self.chosen_columns):
            raise ValueError("chosen_columns: this is not a choice of columns. Empty it, and choose them for a file.")
        if self.unsaid_size_ml is not None and self.unsaid_size_ml < 1:
            raise ValueError("unsaid_size_ml: the bottle size must be at least 1 ml.")

    @property
    def usual_tax(self) -> str:
        return self.tax or self.merchant_tax


def _are_choices(sheets: object) -> bool:
    return isinstance(sheets, Mapping) and all(
        each is None or (isinstance(each, Mapping) and all(isinstance(kind, str) for kind in each.values()))
        for each in sheets.values()
    )
