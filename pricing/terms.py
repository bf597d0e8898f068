"""Defines the terms of an offer: on what basis its price is stated, and in what packing the wine is sold. Pure.

Terms belong to the offer, not to the wine. A merchant has one offer of a wine for each set of terms.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from decimal import ROUND_HALF_UP, Decimal
from enum import StrEnum
from functools import lru_cache

PLAIN = ""  # the key of a single bottle at an ordinary price
MAX_BOTTLES = 999
MAX_KEY_LENGTH = 40
KEY_PATTERN = r"^(?:(ex_vat|in_bond|en_primeur)(?:,(?!$)|$))?(?:case_([2-9]|[1-9][0-9]{1,2})(?:,(?!$)|$))?(gift_box)?$"
_KEY = re.compile(KEY_PATTERN)


class Basis(StrEnum):
    """What keeps a price from being all that a buyer pays for a bottle today."""

    ORDINARY = ""
    EX_VAT = "ex_vat"
    IN_BOND = "in_bond"
    EN_PRIMEUR = "en_primeur"


@dataclass(frozen=True, slots=True)
class Terms:
    """The terms of an offer. With several `bottles`, the wine is sold by the case."""

    basis: Basis = Basis.ORDINARY
    bottles: int = 1
    gift_box: bool = False

    def __post_init__(self) -> None:
        if not 1 <= self.bottles <= MAX_BOTTLES:
            raise ValueError(f"a case has at most {MAX_BOTTLES} bottles, and at least one")

    @property
    def key(self) -> str:
        """Returns the text that identifies the terms in tables and events, such as “in_bond,case_6”."""
        parts = (self.basis.value, f"case_{self.bottles}" * self.is_case, "gift_box" * self.gift_box)
        return ",".join(filter(None, parts))

    @property
    def is_case(self) -> bool:
        return self.bottles > 1

    @staticmethod
    @lru_cache(maxsize=256)
    def parse(key: str) -> Terms:
        """Reads a key. Raises ValueError for any other text."""
        found = _KEY.fullmatch(key)
        if found is None:
            raise ValueError(f"{key!r} are not terms")
        return Terms(Basis(found[1] or ""), int(found[2] or 1), bool(found[3]))

    def per_bottle(self, case_price: Decimal) -> Decimal:
        """Returns the price of one bottle, rounded half up to the cent."""
        return (case_price / self.bottles).quantize(Decimal("0.01"), ROUND_HALF_UP)
