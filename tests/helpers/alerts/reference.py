"""Models what alerts report, from the rules in docs/using/alert-rules.md. Shares no code with the product.

1. We email you when a wine comes down to your price, arrives, or is back after 30 days.
2. Within your price, or if you named none, we also email you when its best price falls 5% below its usual price.
3. The usual price is the middle one of its best prices over the last 90 days.
4. You hear of each sale once, and of a wine's sales at most once a week.
5. A price 5% below your last email, or before that below the price when you created the alert, is sent at once.

A test tells `Reference` what the shops did, and compares its reports with the emails. Unlike the product, the model
forgets nothing: it has each wine's whole past, and each alert remembers all offers as it last saw them.
"""

from collections import defaultdict
from collections.abc import Collection
from dataclasses import dataclass, field
from datetime import date, datetime, timedelta
from fractions import Fraction
from itertools import pairwise
from typing import NamedTuple

COOLDOWN, WEEK, FORTNIGHT = timedelta(hours=6), timedelta(days=7), timedelta(days=14)
MONTH, QUARTER = timedelta(days=30), timedelta(days=90)


@dataclass
class ExpectedAlert:
    """`kind` is price, low or back. A price alert needs no target. Without a `shop`, all shops count."""

    owner: str
    wines: Collection[str]
    target: int | None = None
    kind: str = "price"
    shop: str = ""
    snoozed_until: datetime | None = None
    is_paused: bool = False
    created_at: datetime | None = None


class OfferChange(NamedTuple):
    """A shop's new price for a wine, or None if the offer has sold out or lapsed."""

    wine: str
    shop: str
    cents: int | None
    currency: str = ""  # if it is not that of the alerts
    is_lapse: bool = False
    is_first_import: bool = False
    is_merged: bool = False  # an operator has found that this offer is one of this wine
    age: timedelta = timedelta(0)  # when we learn of it


class ExpectedReport(NamedTuple):
    owner: str
    wine: str
    cents: int
    reason: str


def is_drop(cents: int, earlier: int | None) -> bool:
    return earlier is not None and cents * 100 <= earlier * 95


class Past:
    """What some shops have done with one wine. All prices are in the alerts' currency, by today's rates."""

    def __init__(self, changes: list[tuple[datetime, OfferChange]], rates: dict[date, Fraction]) -> None:
        self.rates = rates
        self.by_shop = defaultdict(list)
        self.back_from_lapse = {}  # at the same price: when we had ended the offer
        for at, change in changes:
            own = self.by_shop[change.shop]
            self.back_from_lapse.pop(change.shop, None)
            if change.cents and own and own[-1][1].is_lapse:
                lapsed_at, lapse = own.pop()  # it was on sale all along
                if own[-1][1].cents == change.cents:
                    self.back_from_lapse[change.shop] = lapsed_at + lapse.age
            own.append((at, change))
        self.latest = {shop: own[-1][1] for shop, own in self.by_shop.items()}
        self.in_stock = {shop: change for shop, change in self.latest.items() if change.cents}
        self.lapsed = {shop: own[-2][1] for shop, own in self.by_shop.items() if own[-1][1].is_lapse}
        self.offer = min(self.in_stock.values(), key=self._rank, default=None)
        self.best = self.offer and self.cents(self.offer)

    def _rank(self, offer: OfferChange) -> tuple[int, datetime]:
        """Of equal prices, the older one is the best."""
        return self.cents(offer), self.by_shop[offer.shop][-1][0]

    def cents(self, change: OfferChange, day: date = date.max) -> int:
        if not change.currency:
            return change.cents
        rate_day = max((each for each in self.rates if each <= day), default=min(self.rates))
        return round(change.cents * self.rates[rate_day])

    def periods(self, until: datetime) -> list[tuple[datetime, datetime, int | None]]:
        """Returns the start, the end and the best price of each period between two changes."""
        times = sorted({until, *(at for own in self.by_shop.values() for at, _ in own)})
        return [(start, end, self._best_at(start)) for start, end in pairwise(times)]

    def _best_at(self, time: datetime) -> int | None:
        standing = ([change for at, change in own if at <= time][-1:] for own in self.by_shop.values())
        return min((self.cents(last[0]) for last in standing if last and last[0].cents), default=None)

    def sale(self, now: datetime) -> tuple[int, datetime] | None:
        """Returns the usual price and when the best price was last no drop from it, or None if we know too little."""
        periods = []
        for start, end, cents in self.periods(now):
            if cents and end > now - QUARTER:
                periods.append((min([cents, *self._unseen_at(start)]), end - max(start, now - QUARTER), end))
        total = sum((length for _, length, _ in periods), timedelta(0))
        if total < FORTNIGHT:
            return None
        time_at_or_below = {
            price: sum((length for cents, length, _ in periods if cents <= price), timedelta(0))
            for price, _, _ in periods
        }
        usual = min(price for price, time in time_at_or_below.items() if 2 * time >= total)
        return usual, max(end for cents, _, end in periods if not is_drop(cents, usual))

    def _unseen_at(self, time: datetime) -> list[int]:
        """A shop that we only got to know later may have had its first price all along."""
        firsts = (self.by_shop[shop][0] for shop in self.in_stock)
        return [self.cents(first) for at, first in firsts if at > time and (first.is_first_import or first.is_merged)]


@dataclass
class WineModel:
    """One wine as one alert sees it. Each kind of alert adds what it notices."""

    alert: ExpectedAlert
    seen: Past
    heard_at: datetime  # the last email, or else when the alert began
    news: str = ""  # noticed, and not yet sent
    known: OfferChange | None = None  # the price that a further drop is measured from
    emailed: OfferChange | None = None
    emailed_at: datetime | None = None
    is_met: bool = False
    due_at: datetime | None = None  # while news or a sale waits

    def begin(self) -> None:
        """Takes note of the wine as it is when the alert is created."""

    def notice(self, past: Past, lowered: list[OfferChange], now: datetime) -> str:
        """Returns the reason to email the best price. `lowered` are the offers that their shops have just improved."""
        raise NotImplementedError

    def look(self, past: Past, lowered: list[OfferChange], now: datetime) -> str:
        """Returns the reason of an email that is due now, if there is one."""
        reason = self.find_news(past, lowered, now)
        if not reason or now < self.due_at:
            return ""
        self.hear(past, now)
        return reason

    def find_news(self, past: Past, lowered: list[OfferChange], now: datetime) -> str:
        """Returns the reason of news that stands now, and sets when it is due. It stays until its owner hears it."""
        if self.due_at:
            lowered = list(past.in_stock.values())
        reason = self.notice(past, lowered, now)
        self.seen = past
        if not reason:
            self.due_at = self.due_at if self.news else None
            return ""
        is_snoozed = self.alert.snoozed_until is not None and now < self.alert.snoozed_until
        self.due_at = self.alert.snoozed_until if is_snoozed else self._end_of_wait(reason, past, now)
        return reason

    def hear(self, past: Past, now: datetime) -> None:
        """Lets the owner hear of the best offer."""
        self.news, self.due_at, self.known, self.is_met = "", None, past.offer, True
        self.emailed = past.offer
        self.emailed_at = self.heard_at = now

    def _end_of_wait(self, reason: str, past: Past, now: datetime) -> datetime:
        if self.emailed_at is None or (self.alert.kind != "back" and self.is_further_drop(past.best, past)):
            return now
        return self.emailed_at + (WEEK if reason == "sale" else COOLDOWN)

    def is_further_drop(self, cents: int, past: Past) -> bool:
        return self.known is not None and is_drop(cents, past.cents(self.known))

    def replaces_stand_in(self, past: Past) -> bool:
        """Returns whether the best offer is back unchanged from a lapse, during which we emailed another."""
        lapsed_at = past.back_from_lapse.get(past.offer.shop)
        return lapsed_at is not None and self.alert.created_at < lapsed_at < self.heard_at

    def is_within(self, cents: int | None) -> bool:
        return cents is not None and (self.alert.target is None or cents <= self.alert.target)

    def miss(self, past: Past, now: datetime) -> str:
        """No offer meets the alert. News that is due no longer stands, unless its offer has only lapsed."""
        self.is_met = False
        if self.news and self.due_at <= now:
            has_lapsed = any(self.is_within(past.cents(offer)) for offer in past.lapsed.values())
            self.news, self.due_at = (self.news, now + WEEK) if has_lapsed else ("", None)
        return ""


class PriceModel(WineModel):
    """Reports arrivals, returns after a month, sales and further drops, within the target if there is one."""

    was_outside = False

    def begin(self) -> None:
        standing = self.seen.offer or min(self.seen.lapsed.values(), key=self.seen.cents, default=None)
        self.known = None if self.alert.target else standing
        self.is_met = self.known is not None and self.seen.offer is not None

    def notice(self, past: Past, lowered: list[OfferChange], now: datetime) -> str:
        if not self.is_within(past.best):
            stands_in = any(self.is_within(past.cents(offer)) for offer in past.lapsed.values())
            if self.is_met and past.best is not None and not stands_in:
                self.was_outside, self.known = True, self.emailed
            return self.miss(past, now)
        lowered_to = min(map(past.cents, lowered), default=None)
        if not self.is_met and not self.news:
            reason = self._find_arrival(past, now)
            if reason and past.offer.currency and not self.is_within(lowered_to):
                self.was_outside |= reason == "crossing"
                return ""  # an exchange rate has done it, so the news waits for a shop
            if reason and self._is_only_found(past):
                self.known = min(self.known or past.offer, past.offer, key=past.cents)
            else:
                self.news = reason
            self.is_met, self.was_outside = not self.news, self.was_outside and bool(self.news)
        if self.news:
            return self.news
        return self._find_drop(past, lowered_to, now) if lowered_to else ""

    def hear(self, past: Past, now: datetime) -> None:
        super().hear(past, now)
        self.was_outside = False

    def _find_arrival(self, past: Past, now: datetime) -> str:
        if self.known is None:
            return "already within" if self.heard_at == now else "arrival"
        lapsed = self.seen.lapsed.get(past.offer.shop)
        has_lapsed_since_heard = lapsed and self.seen.by_shop[past.offer.shop][-1][0] >= self.heard_at
        if has_lapsed_since_heard and self.is_within(past.cents(lapsed)) and not self.was_outside:
            return ""
        since_heard = [period for period in past.periods(now) if period[1] > self.heard_at]
        if self.was_outside or any(cents and not self.is_within(cents) for _, _, cents in since_heard):
            return "crossing"
        stand_in = self.seen.in_stock.get(past.offer.shop)
        is_only_one = sum(self.is_within(past.cents(offer)) for offer in past.in_stock.values()) == 1
        if stand_in and is_only_one and not self.is_within(self.seen.cents(stand_in)):
            return "crossing"
        if past.offer.shop not in self.seen.latest or len(past.by_shop[past.offer.shop]) == 1:
            return "new shop"
        gone_at = None
        for start, end, cents in past.periods(now):
            gone_at = None if cents else gone_at or start
            if gone_at and end > self.heard_at and end - gone_at >= MONTH:
                return "return after a month"
        return ""

    def _is_only_found(self, past: Past) -> bool:
        """Returns whether the best offer is one that we have merely got to know, and so no news without a price."""
        return self.alert.target is None and (past.offer.is_first_import or past.offer.is_merged)

    def _find_drop(self, past: Past, cents: int, now: datetime) -> str:
        usual, began_at = past.sale(now) or (None, None)
        is_new_sale = is_drop(cents, usual) and began_at > self.heard_at
        if not (self.is_further_drop(cents, past) or is_new_sale):
            return ""
        if not self.due_at and (past.offer.is_merged or self._is_only_found(past) or self.replaces_stand_in(past)):
            self.known = min(self.known, past.offer, key=past.cents)
            return ""
        return "further drop" if self.is_further_drop(past.best, past) else "sale"


class LowModel(WineModel):
    """Reports a price below all earlier ones. While that price lasts, only a further 5% is news."""

    def notice(self, past: Past, lowered: list[OfferChange], now: datetime) -> str:
        is_as_low = self.known is not None and past.best is not None and past.best <= past.cents(self.known)
        if is_as_low and not self.news and past.offer.shop in self.seen.lapsed:
            self.is_met |= past.cents(self.seen.lapsed[past.offer.shop]) <= past.cents(self.known)
        if self.is_met and is_as_low:
            if not (lowered and self.is_further_drop(min(map(past.cents, lowered)), past)):
                return ""
            if (past.offer.is_merged or self.replaces_stand_in(past)) and not self.due_at:
                self.known = past.offer
                return ""
            return "new low"
        if past.offer in lowered and self._is_low(past):
            self.is_met, self.news = False, "new low"
            return self.news
        return self.miss(past, now)

    def _is_low(self, past: Past) -> bool:
        own = list(past.by_shop[past.offer.shop])
        while own and own[-1][1].cents == past.offer.cents:
            since, _ = own.pop()
        others = [each for shop, of_shop in past.by_shop.items() if shop != past.offer.shop for each in of_shop]
        earlier = [(at, change) for at, change in (*own, *others) if change.cents and at < since]
        is_lowest = all(past.best <= past.cents(change) for _, change in others if change.cents) and all(
            past.cents(past.offer, day) < past.cents(change, day)
            for at, change in earlier
            for day in (at.date(), date.max)
        )
        is_only_found = past.offer.is_merged or (past.offer.is_first_import and since < self.began_at)
        return bool(earlier) and is_lowest and not is_only_found

    def begin(self) -> None:
        self.began_at = self.heard_at


class StockModel(WineModel):
    """Reports an offer after there was none. Within the cooldown, the email waits for its end."""

    def begin(self) -> None:
        self.is_met = self.seen.offer is not None
        self.known_lapses = set()

    def resume(self, past: Past) -> None:
        """Takes what has happened during a pause as known."""
        self.is_met = past.offer is not None
        self.known_lapses |= {shop for shop in past.lapsed if past.by_shop[shop][-1][0] > self.heard_at}

    def notice(self, past: Past, lowered: list[OfferChange], now: datetime) -> str:
        is_confirmed_again = past.offer is not None and past.offer.shop in self.known_lapses
        self.known_lapses = (self.known_lapses | self.seen.in_stock.keys()) & past.lapsed.keys()
        if past.offer is None:
            return self.miss(past, now)
        if not self.is_met and not is_confirmed_again:
            self.news = "back in stock"
        self.is_met = not self.news
        return self.news

    def hear(self, past: Past, now: datetime) -> None:
        super().hear(past, now)
        self.known_lapses = set()


@dataclass
class Reference:
    """All alerts of a site. Each method returns what their owners have to hear because of it."""

    rates: dict[date, Fraction] = field(default_factory=dict)  # of the one other currency
    models: dict[str, list[WineModel]] = field(default_factory=lambda: defaultdict(list))
    history: dict[str, list[tuple[datetime, OfferChange]]] = field(default_factory=lambda: defaultdict(list))

    def add(self, alert: ExpectedAlert, now: datetime) -> list[ExpectedReport]:
        """Creates an alert, or lets one begin anew whose owner has changed it."""
        alert.created_at = alert.created_at or now
        for wine in alert.wines:
            kind = {"price": PriceModel, "low": LowModel, "back": StockModel}[alert.kind]
            model = kind(alert, self._past(wine, alert), heard_at=now)
            model.begin()
            self.models[wine] = [*(each for each in self.models[wine] if each.alert is not alert), model]
        return self.check(alert, now)

    def check(self, alert: ExpectedAlert, now: datetime) -> list[ExpectedReport]:
        """Compares today's prices with those that a new or resumed alert has last seen."""
        models = [(wine, model) for wine in alert.wines for model in self.models[wine] if model.alert is alert]
        for wine, model in models:
            if alert.kind == "back" and not (alert.is_paused or model.news):
                model.resume(self._past(wine, alert))
        return [report for wine, model in models for report in self._look(wine, model, None, now)]

    def look_again(self, alert: ExpectedAlert, wine: str, now: datetime) -> list[ExpectedReport]:
        """Returns the news that has come about without a change of an offer, as when the usual price has moved."""
        [model] = [each for each in self.models[wine] if each.alert is alert]
        return self._look(wine, model, None, now)

    def process(self, changes: list[OfferChange], now: datetime) -> list[ExpectedReport]:
        """All changes come before the emails. So an alert reports a wine once, at the price that is then its best."""
        changed, lowered = defaultdict(set), defaultdict(set)
        for change in changes:
            earlier = [each for _, each in self.history[change.wine] if each.shop == change.shop]
            changed[change.wine].add(change.shop)
            if change.cents and not (earlier and earlier[-1].cents and earlier[-1].cents <= change.cents):
                lowered[change.wine].add(change.shop)
            self.history[change.wine].append((now - change.age, change))
        is_merge = any(change.is_merged for change in changes)
        return [
            report
            for wine, shops in changed.items()
            for model in self.models[wine]
            if (model.alert.kind != "low" if is_merge else model.alert.shop in ("", *shops))
            for report in self._look(wine, model, None if is_merge else lowered[wine], now)
        ]

    def send_held_back(self, now: datetime) -> list[ExpectedReport]:
        reports = []
        for wine, models in self.models.items():
            for model in models:
                has_woken = model.alert.snoozed_until is not None and model.alert.snoozed_until <= now
                if has_woken or (model.due_at and model.due_at <= now):
                    reports += self._look(wine, model, None, now)
        for model in (model for models in self.models.values() for model in models):
            if model.alert.snoozed_until is not None and model.alert.snoozed_until <= now:
                model.alert.snoozed_until = None
        return reports

    def _look(self, wine: str, model: WineModel, lowered: set[str] | None, now: datetime) -> list[ExpectedReport]:
        """Without the shops that have `lowered` a price, every price counts as new."""
        if model.alert.is_paused:
            return []
        past = self._past(wine, model.alert)
        offers = [offer for shop, offer in past.in_stock.items() if lowered is None or shop in lowered]
        reason = model.look(past, offers, now)
        return [ExpectedReport(model.alert.owner, wine, past.best, reason)] if reason else []

    def _past(self, wine: str, alert: ExpectedAlert) -> Past:
        changes = [(at, change) for at, change in self.history[wine] if alert.shop in ("", change.shop)]
        return Past(changes, dict(self.rates))
