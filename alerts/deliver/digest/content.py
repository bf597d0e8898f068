"""Selects the content of a digest, and converts it to and from JSON without rounding amounts. Pure functions.

The field names are part of the JSON that is saved with each digest.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, fields, is_dataclass
from decimal import Decimal
from typing import Any

from pricing.constants import PRICE_CURRENCY
from pricing.money.conversion import CurrencyAmount, dump_amount, load_amount, original_of


@dataclass(frozen=True, slots=True)
class DigestDrop:
    """A wine of an alert that is reduced from `before`."""

    wine_id: str
    name: str
    before: Decimal
    now: Decimal
    merchant: str
    currency: str = PRICE_CURRENCY
    terms: str = ""  # in words, here and below
    alert_id: int | None = None  # the alert whose options say which offers count

    @property
    def percent(self) -> Decimal:
        return (self.before - self.now) / self.before * 100


@dataclass(frozen=True, slots=True)
class SentAlert:
    """A notification that an alert sent."""

    alert_id: int
    name: str
    currency: str
    price: Decimal
    target: Decimal | None  # None: the alert has another condition, such as a new low
    merchant: str
    terms: str = ""
    title: str = ""  # the shop's
    reason: str = ""  # of a line without a target, such as “back in stock”
    history: str = ""  # “usually $52.00; lowest $38.00 in March”. Both are stored in the default format
    shop_url: str = ""
    ask_url: str = ""  # of a prepared email, if the offer has no link
    order_note: str = ""  # the product code and the phone, if the offer has no link


# The fields of SentAlert that a stored week has as lists of their own, and the keys of these.
STORED_BESIDE_FIRED = {
    "title": "fired_titles",
    "reason": "fired_reasons",
    "history": "fired_histories",
    "shop_url": "fired_shop_urls",
    "ask_url": "fired_ask_urls",
    "order_note": "fired_order_notes",
}


@dataclass(frozen=True, slots=True)
class NearTarget:
    """An alert whose wine is still above the target."""

    alert_id: int
    name: str
    currency: str
    now: Decimal
    target: Decimal
    terms: str = ""

    @property
    def percent(self) -> Decimal:
        """Returns by how many percent the price is above the target."""
        return (self.now - self.target) / self.target * 100


@dataclass(frozen=True, slots=True)
class NewsLine:
    """A new wine, or one that is reduced from `before`. It `is_mine` if the reader owns or watches its producer."""

    wine_id: str
    name: str
    currency: str
    now: Decimal
    before: Decimal | None
    merchant: str
    terms: str
    is_mine: bool

    @property
    def percent(self) -> Decimal:
        return (self.before - self.now) / self.before * 100 if self.before else Decimal(0)


@dataclass(frozen=True, slots=True)
class CellarChange:
    """The value of a cellar, and what it was `before` the week's price changes.

    Older summaries have the whole value of a week before, and are not `by_prices`.
    """

    currency: str
    value: Decimal
    before: Decimal | None
    by_prices: bool = True

    @property
    def change(self) -> Decimal | None:
        return None if self.before is None else self.value - self.before


@dataclass(frozen=True, slots=True)
class DrinkReminder:
    """Lines about a person's bottles: some that are within their drinking window, and some that are past it."""

    ready: Sequence[str] = ()
    overdue: Sequence[str] = ()


@dataclass(frozen=True, slots=True)
class Week:
    """The content of a digest. Each list has the first few entries. `fired_count` and `drop_count` count all of them.

    `notifications` are the ids of those that it covers. None if a stored week does not say.
    `surplus_count` is the part of `fired_count` that is not among these (surplus.py).
    `drink` and `overdue` have the lines of a DrinkReminder, for those who want to be reminded.
    `by_usual_prices`: wines are reduced from their usual prices. Older weeks have the prices of a week before.
    """

    drops: list[DigestDrop] = field(default_factory=list)
    drop_count: int = 0
    fired: list[SentAlert] = field(default_factory=list)
    fired_count: int = 0
    close: list[NearTarget] = field(default_factory=list)
    cellar: CellarChange | None = None
    notifications: list[int] | None = None
    drink: list[str] = field(default_factory=list)
    overdue: list[str] = field(default_factory=list)
    has_more_wines: bool = False
    new: list[NewsLine] = field(default_factory=list)
    reduced: list[NewsLine] = field(default_factory=list)
    by_usual_prices: bool = True
    surplus_count: int = 0

    @property
    def unnamed_count(self) -> int:
        """Returns how many wines have met an alert, but have no line."""
        return max(self.fired_count - len(self.fired), 0)

    @property
    def before_label(self) -> str:
        return "usually" if self.by_usual_prices else "was"

    @property
    def drops_and_targets(self) -> list[tuple[DigestDrop, NearTarget | None]]:
        """Returns each drop with the nearest target of its wine, which then needs no line of its own."""
        nearest = {line.name: line for line in reversed(self.close)}
        return [(drop, nearest.get(drop.name)) for drop in self.drops]

    @property
    def only_close(self) -> list[NearTarget]:
        """Returns the wines near their target that the week does not name as reduced."""
        reduced = {drop.name for drop in self.drops} | {line.name for line in self.reduced}
        return [line for line in self.close if line.name not in reduced]

    @property
    def of_my_producers(self) -> list[NewsLine]:
        return [line for line in (*self.new, *self.reduced) if line.is_mine]

    @property
    def has_reminder(self) -> bool:
        return bool(self.drink or self.overdue)

    @property
    def is_news(self) -> bool:
        """Returns whether to send an email.

        Alerts near their target do not count: they can stay there for a year. Nor do the wines of other producers.
        """
        has_cellar_changed = self.cellar and self.cellar.change
        return bool(self.drops or self.fired or has_cellar_changed or self.has_reminder or self.of_my_producers)


def select_content(
    *,
    drops: Iterable[DigestDrop],
    close: Iterable[NearTarget],
    cellar: CellarChange | None,
    lines: int,
    drink: DrinkReminder | None = None,
) -> Week:
    """Returns a week without alerts that fired. Puts the largest drops and the closest targets first."""
    fell = sorted((each for each in drops if each.now < each.before), key=lambda d: (-d.percent, d.name, d.wine_id))
    nearest = sorted((each for each in close if each.now > each.target), key=lambda c: (c.percent, c.name, c.alert_id))
    by_offer: dict[tuple[str, CurrencyAmount, str], NearTarget] = {}
    for line in nearest:
        by_offer.setdefault((line.name, original_of(line.now, line.currency), line.terms), line)
    return Week(
        drops=fell[:lines],
        drop_count=len(fell),
        close=list(by_offer.values())[:lines],
        cellar=cellar,
        drink=list(drink.ready[:lines]) if drink else [],
        overdue=list(drink.overdue[:lines]) if drink else [],
    )


def to_json(week: Week) -> dict[str, Any]:
    """Returns the week as JSON values, with amounts as strings."""
    stored = {part.name: _as_json(getattr(week, part.name)) for part in fields(week)}
    # The stored form has these beside the lines and the cellar. Older summaries lack them.
    for name, key in STORED_BESIDE_FIRED.items():
        stored[key] = [line.pop(name) for line in stored["fired"]]
    if stored["cellar"]:
        stored["by_prices"] = stored["cellar"].pop("by_prices")
    return stored


def _as_json(value: Any) -> Any:
    if isinstance(value, Decimal):
        return dump_amount(value)
    if is_dataclass(value):
        return {each.name: _as_json(getattr(value, each.name)) for each in fields(value)}
    return [_as_json(inner) for inner in value] if isinstance(value, list) else value


def from_json(stored: dict[str, Any]) -> Week:
    amounts = ("before", "now", "price", "target", "value")

    def load(entry: dict[str, Any]) -> dict[str, Any]:
        return {n: load_amount(value) if n in amounts and value is not None else value for n, value in entry.items()}

    cellar = stored.get("cellar")
    lines = stored.get("lines", stored)  # some stored weeks have their lists under this key
    entries, by_alert = lines.get("fired", []), stored.get("titles", {})  # some stored weeks have titles by alert
    fired = [load(entry) | {"title": by_alert.get(str(entry["alert_id"]), "")} for entry in entries]
    for name, key in STORED_BESIDE_FIRED.items():
        for entry, value in zip(fired, stored.get(key) or (), strict=False):
            entry[name] = value
    return Week(
        drops=[DigestDrop(**load(entry)) for entry in lines.get("drops", [])],
        drop_count=stored.get("drop_count", 0),
        fired=[SentAlert(**entry) for entry in fired],
        fired_count=stored.get("fired_count", 0),
        close=[NearTarget(**load(entry)) for entry in lines.get("close", [])],
        cellar=CellarChange(**load(cellar), by_prices=stored.get("by_prices", False)) if cellar else None,
        notifications=stored.get("notifications"),
        drink=stored.get("drink", []),
        overdue=stored.get("overdue", []),
        has_more_wines=stored.get("has_more_wines", False),
        new=[NewsLine(**load(entry)) for entry in stored.get("new", [])],
        reduced=[NewsLine(**load(entry)) for entry in stored.get("reduced", [])],
        by_usual_prices=stored.get("by_usual_prices", False),
        surplus_count=stored.get("surplus_count", 0),
    )
