"""Models what alerts report, from the rules in docs/using/alerts.md. Shares no code with the product.

A test tells `Reference` what the shops did, and compares its reports with the emails. Prices are cents of one currency.
"""

from collections import defaultdict
from collections.abc import Collection
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import NamedTuple

COOLDOWN, WEEK, MONTH = timedelta(hours=6), timedelta(days=7), timedelta(days=30)


@dataclass
class ExpectedAlert:
    """`kind` is price, low or back. A price alert needs no target. Without a `shop`, all shops count."""

    owner: str
    wines: Collection[str]
    target: int | None = None
    kind: str = "price"
    shop: str = ""
    snoozed_until: datetime | None = None


class OfferChange(NamedTuple):
    """A shop's new price for a wine, or None if the offer has sold out or lapsed."""

    wine: str
    shop: str
    cents: int | None
    is_lapse: bool = False
    is_first_import: bool = False
    is_replaced: bool = False  # by a later change, before this one was matched
    age: timedelta = timedelta(0)  # when it is matched


class ExpectedReport(NamedTuple):
    owner: str
    wine: str
    cents: int
    reason: str


def is_drop(cents: int, earlier: int | None) -> bool:
    return earlier is not None and cents * 100 <= earlier * 95


@dataclass
class WineModel:
    """One wine as one alert sees it. Each kind of alert adds what it notices, and when that is a reason to email."""

    alert: ExpectedAlert
    offers: dict[str, OfferChange] = field(default_factory=dict)
    lapsed: dict[str, OfferChange] = field(default_factory=dict)
    earlier: list[OfferChange] = field(default_factory=list)
    news: str = ""  # noticed, and not yet decided
    emailed_cents: int | None = None
    emailed_at: datetime | None = None

    @property
    def best(self) -> int | None:
        return min((offer.cents for offer in self.offers.values()), default=None)

    def apply(self, change: OfferChange, now: datetime) -> None:
        if change.cents and change.shop in self.lapsed:
            self.end_lapse(change.shop)
        before = dict(self.offers)
        self.lapsed.pop(change.shop, None)
        self.offers.pop(change.shop, None)
        if change.cents:
            self.offers[change.shop] = change
        elif change.is_lapse:
            self.lapsed[change.shop] = before[change.shop]
        self.notice(change, before, now - change.age)
        if change.cents:
            self.earlier.append(change)

    def end_lapse(self, shop: str) -> None:
        """Puts the offer back as it was, so that only a change of its price can be news."""
        self.offers[shop] = self.lapsed.pop(shop)

    def begin(self) -> None:
        """Forgets what happened before the alert was created."""
        self.news, self.lapsed = "", {}

    def notice(self, change: OfferChange, shops_before: Collection[str], now: datetime) -> None:
        raise NotImplementedError

    def decide(self, now: datetime) -> str:
        """Returns the reason to email the best price now, if there is one."""
        raise NotImplementedError

    def can_email(self, now: datetime) -> bool:
        is_snoozed = self.alert.snoozed_until is not None and now < self.alert.snoozed_until
        return not is_snoozed and any(each.cents == self.best and not each.is_replaced for each in self.offers.values())

    def has_waited(self, period: timedelta, now: datetime) -> bool:
        return self.emailed_at is None or now - self.emailed_at >= period

    def note_email(self, now: datetime) -> None:
        self.news, self.emailed_cents, self.emailed_at = "", self.best, now


class PriceModel(WineModel):
    """Reports arrivals, drops and returns after a month, within the target if there is one."""

    last_best: int | None = None  # stays while the wine is out of stock
    highest = 0  # since the last email
    highest_without_lapses = 0
    sold_out_at: datetime | None = None
    last_offer_ended_at: datetime | None = None

    @property
    def best_without_lapses(self) -> int:
        return min((offer.cents for offer in (self.offers | self.lapsed).values()), default=0)

    def begin(self) -> None:
        if self.alert.target:  # without one, the end of an earlier lapse is no news
            super().begin()
        self.news = "already within" if self.best and self.alert.target else ""
        self.last_best, self.sold_out_at = self.best, None
        self.highest, self.highest_without_lapses = self.best or 0, self.best_without_lapses

    def end_lapse(self, shop: str) -> None:
        super().end_lapse(shop)
        if self.last_best and self.best < self.last_best:
            self._measure_drops_from(max(self.best, self.highest_without_lapses))
        self.last_best, self.highest = self.best, max(self.highest, self.best)
        self.sold_out_at = None

    def notice(self, change: OfferChange, shops_before: Collection[str], now: datetime) -> None:
        if change.cents is None and change.shop in shops_before:
            self.last_offer_ended_at = max(self.last_offer_ended_at or now, now)
        if self.best is None:
            self.sold_out_at = self.last_offer_ended_at
            self.news = "" if self.news == "new shop" and not change.is_lapse else self.news
            return
        if not change.is_first_import or self.alert.target:
            self.news = self._find_news(change, shops_before, now) or self.news
        elif change.cents == self.best:
            self._measure_drops_from(self.best)
        self.last_best, self.sold_out_at = self.best, None
        self.highest = max(self.highest, self.best)
        self.highest_without_lapses = max(self.highest_without_lapses, self.best_without_lapses)

    def _find_news(self, change: OfferChange, shops_before: Collection[str], now: datetime) -> str:
        is_newly_listed = all(each.shop != change.shop for each in self.earlier)
        if self.last_best is None:
            return "arrival"
        if self.sold_out_at and now - self.sold_out_at >= MONTH:
            return "return after a month"
        if is_newly_listed and not shops_before:
            return self.news or "new shop"
        # A crossing that the cooldown held back is still news when the wine returns.
        before = self.last_best if shops_before else self.highest
        if self._is_within(self.best) and not self._is_within(before):
            is_return = change.shop not in shops_before and not is_newly_listed
            return "same price again" if is_return and self.best == self.emailed_cents else "crossing"
        return ""

    def decide(self, now: datetime) -> str:
        news, self.news = self.news, ""
        if not self._is_within(self.best):
            return ""
        if news and self.has_waited(WEEK if news == "same price again" else COOLDOWN, now):
            return news
        if is_drop(self.best, self.emailed_cents):
            return "further drop"
        return "drop" if is_drop(self.best, self.highest) and self.has_waited(WEEK, now) else ""

    def note_email(self, now: datetime) -> None:
        super().note_email(now)
        self.highest, self.highest_without_lapses = self.best, self.best_without_lapses

    def _measure_drops_from(self, cents: int) -> None:
        self.highest = self.highest_without_lapses = min(self.highest, cents)
        self.emailed_cents = self.emailed_cents and min(self.emailed_cents, cents)

    def _is_within(self, cents: int) -> bool:
        return self.alert.target is None or cents <= self.alert.target


class LowModel(WineModel):
    """Reports a price below all earlier ones. While that price lasts, only a further 5% is news."""

    is_met = False

    def end_lapse(self, shop: str) -> None:
        super().end_lapse(shop)
        self.is_met = self.is_met or self.offers[shop].cents <= (self.emailed_cents or 0)

    def notice(self, change: OfferChange, shops_before: Collection[str], now: datetime) -> None:
        self.is_met = self.is_met and self.best is not None and self.best <= self.emailed_cents
        is_low = change.cents and self.earlier and all(change.cents < each.cents for each in self.earlier)
        self.news = "new low" if is_low else ""

    def decide(self, now: datetime) -> str:
        news, self.news = self.news, ""
        was_met, self.is_met = self.is_met, self.is_met or bool(news)
        if self.is_met and is_drop(self.best, self.emailed_cents):
            return "new low"
        return news if not was_met and self.has_waited(COOLDOWN, now) else ""


class StockModel(WineModel):
    """Reports an offer after there was none. Within the cooldown, the email waits for its end."""

    def notice(self, change: OfferChange, shops_before: Collection[str], now: datetime) -> None:
        if change.cents and not shops_before:
            self.news = "back in stock"
        elif not self.offers and not change.is_lapse:
            self.news = ""

    def decide(self, now: datetime) -> str:
        return self.news if self.has_waited(COOLDOWN, now) else ""


class Reference:
    """All alerts of a site. Each method returns what their owners have to hear because of it."""

    def __init__(self) -> None:
        self.models: dict[str, list[WineModel]] = defaultdict(list)
        self.history: dict[str, list[OfferChange]] = defaultdict(list)

    def add(self, alert: ExpectedAlert, now: datetime) -> list[ExpectedReport]:
        reports = []
        for wine in alert.wines:
            model = {"price": PriceModel, "low": LowModel, "back": StockModel}[alert.kind](alert)
            for change in self.history[wine]:
                if alert.shop in ("", change.shop):
                    model.apply(change, now)
            model.begin()
            self.models[wine].append(model)
            reports += _report(wine, model, now)
        return reports

    def process(self, changes: list[OfferChange], now: datetime) -> list[ExpectedReport]:
        """All changes come before the emails. So an alert reports a wine once, at the price that is then its best."""
        waiting = {}
        for change in changes:
            self.history[change.wine].append(change)
            for model in self.models[change.wine]:
                if model.alert.shop in ("", change.shop):
                    model.apply(change, now)
                    for report in _report(change.wine, model, now):
                        waiting[id(model)] = (model, report)
        for model, _ in waiting.values():
            model.note_email(now)
        return [report._replace(cents=model.best) for model, report in waiting.values()]

    def send_held_back(self, now: datetime) -> list[ExpectedReport]:
        return [each for wine, models in self.models.items() for model in models for each in _report(wine, model, now)]


def _report(wine: str, model: WineModel, now: datetime) -> list[ExpectedReport]:
    reason = model.can_email(now) and model.decide(now)
    if not reason:
        return []
    model.note_email(now)
    return [ExpectedReport(model.alert.owner, wine, model.best, reason)]
