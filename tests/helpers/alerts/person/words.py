"""Defines the wines, alerts and messages of a person's history, for the model and the site alike."""

from dataclasses import dataclass
from datetime import datetime
from typing import NamedTuple

from tests.helpers.alerts.reference import ExpectedAlert

EMAIL, PUSH, WEBHOOK = WAYS = ("email", "push", "webhook")
DAILY, WEEKLY = "daily", "weekly"  # the kinds of summaries, and frequencies of emails
IMMEDIATE, NEVER = "immediate", ""

# The twelve vintages of the Malbec always have the same price, so the model takes them for one wine. A report names ten
# of them and counts the others. It has room for all other wines beside them.
MALBECS = "Malbec"
VINTAGES = {
    "Barolo 2015": [2015],
    "Barolo 2016": [2016],
    "Barolo Riserva 2016": [2016],
    "Chablis 2019": [2019],
    "Chablis 2020": [2020],
    MALBECS: list(range(2001, 2013)),
}
WINES = list(VINTAGES)
OTHER_VINTAGE = {"Barolo 2016": "Barolo 2015", "Chablis 2019": "Chablis 2020"}
SIMILAR_WINE = {"Barolo 2016": "Barolo Riserva 2016", "Chablis 2019": "Barolo Riserva 2016"}
SEARCHES = ("barolo", "chablis", "barolo or chablis", "riserva", "malbec")


def find_wines(search: str) -> list[str]:
    words = search.split(" or ")
    return [wine for wine in WINES if any(word in wine.lower() for word in words)]


def count_wines(wines) -> int:
    return sum(len(VINTAGES[wine]) for wine in wines)


@dataclass(kw_only=True)
class PersonsAlert(ExpectedAlert):
    """An alert for a `bottle` or a `search`. Its `owner` is the name by which steps refer to it."""

    bottle: str = ""
    search: str = ""
    any_vintage: bool = False
    has_similar: bool = False
    deleted_at: datetime | None = None
    expired_at: datetime | None = None  # the end of its last day, once that has passed

    def list_covered(self) -> list[str]:
        if self.search:
            return find_wines(self.search)
        covered = [self.bottle]
        if self.any_vintage:
            covered.append(OTHER_VINTAGE[self.bottle])
        if self.has_similar:
            covered.append(SIMILAR_WINE[self.bottle])
        return covered

    @property
    def sees_prices(self) -> bool:
        return not self.is_paused and self.deleted_at is None and self.expired_at is None

    def is_on(self, now: datetime) -> bool:
        return self.expired_at is None and not self.is_turned_off(now)

    def is_turned_off(self, now: datetime) -> bool:
        is_snoozed = self.snoozed_until is not None and now < self.snoozed_until
        return is_snoozed or self.is_paused or self.deleted_at is not None


class Line(NamedTuple):
    """A price that a message names. Not every message says which alert has found it."""

    wine: str
    vintage: int
    cents: int
    alert: str = ""


class Received(NamedTuple):
    """A message. `kind` is one of the WAYS, or a kind of summary.

    `wine_count` includes the wines that it only counts. `alerts` are all that it links to. `others` are the reduced
    wines and near targets of a weekly summary.
    """

    kind: str
    lines: list[Line]
    wine_count: int
    alerts: set[str]
    others: tuple[Line, ...] = ()

    @property
    def way(self) -> str:
        return self.kind if self.kind in WAYS else EMAIL
