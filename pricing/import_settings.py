"""Describes how one catalogue file is imported. The file stores it, so each reading gives the same. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass, field, fields
from datetime import datetime
from enum import StrEnum, auto
from typing import Any

from pricing.constants import TAX_UNKNOWN

# The keys that differ from their fields' names. SQL reads `source`, `absent`, `question` and `chosen_columns`.
STORED_AS = {
    "is_first_import": "first_import",
    "is_read_anew": "read_anew",
    "is_correction": "correction",
    "is_corrected_copy": "corrected_copy",
}


class Origin(StrEnum):
    SENT = auto()  # the merchant's own file: from it, from an operator, or from its link
    DOWNLOAD = auto()  # of a followed shop's products
    INTERRUPTED_DOWNLOAD = auto()  # what that shop had sent before it stopped answering
    EXPORT_OF_FOLLOWED_SHOP = auto()  # sent, although our downloads give this WooCommerce shop's prices


class ShortFileAnswer(StrEnum):
    WHOLE = auto()
    PARTS = auto()


@dataclass(slots=True, kw_only=True)
class ImportSettings:
    origin: Origin = Origin.SENT

    # The merchant's catalogue settings when the file was first read
    file: dict[str, Any] = field(default_factory=dict)  # arguments of the readers' FileSettings
    chosen_columns: dict[str, Any] = field(default_factory=dict)
    sheet_answers: dict[str, Any] = field(default_factory=dict)
    merchant_tax: str = TAX_UNKNOWN
    has_only_wines: bool = False
    absent: str = "lapse"
    smallest_share: int = 66
    short_files: str = ""
    take_broken: bool = False
    answers_since: str | None = None  # in ISO 8601

    # What the download has found
    source: int | None = None  # the followed shop or link
    stated_currency: str | None = None
    lapses_unpriced: bool = False  # a row in stock without a price is a product whose price we could not read
    has_unread_pages: bool = False
    first_readable: list[str] = field(default_factory=list)  # rows that were on sale before we could read their prices
    fresh_ids: list[str] | None = None  # the rows that we have read since the last list; None if each is read whole

    # How it differs from the merchant's last file
    is_first_import: bool = False  # its new listings may have been on sale for a long time
    reader: int | None = None  # the version of our rules for reading rows
    is_read_anew: bool = False  # these rules have changed
    is_correction: bool = False  # a person has changed how the merchant's columns are read
    is_corrected_copy: bool = False  # it is such a correction, with the same content
    corrects_prices: bool = False  # it is such a correction, of an answer about the prices

    # For its report
    question: str = ""  # the first one that is open
    years_remark: str = ""

    @property
    def keeps_missing_rows(self) -> bool:
        return self.absent in ("keep", "report")

    @property
    def corrects_since(self) -> datetime | None:
        """Returns the time of the first list that changed answers hold for, if an operator has said it."""
        return datetime.fromisoformat(self.answers_since) if self.answers_since else None

    @classmethod
    def from_json(cls, stored: Mapping[str, Any]) -> ImportSettings:
        keys = {each.name: STORED_AS.get(each.name, each.name) for each in fields(cls)}
        values = {name: stored[key] for name, key in keys.items() if key in stored}
        if "source" in stored and "link" not in stored:
            origin = Origin.INTERRUPTED_DOWNLOAD if stored.get("partial") else Origin.DOWNLOAD
        else:
            origin = Origin.EXPORT_OF_FOLLOWED_SHOP if stored.get("partial") else Origin.SENT
        return cls(origin=origin, **values)

    def as_json(self) -> dict[str, Any]:
        stored = {STORED_AS.get(name, name): value for name, value in asdict(self).items() if value is not None}
        stored["partial"] = stored.pop("origin") in (Origin.INTERRUPTED_DOWNLOAD, Origin.EXPORT_OF_FOLLOWED_SHOP)
        if self.origin is Origin.SENT and self.source is not None:
            stored["link"] = True
        return stored
