"""Draws random histories of one wine, and lives through them both on a site and in the reference."""

import random
from collections import Counter
from datetime import timedelta
from decimal import Decimal
from fractions import Fraction

from tests.helpers.alerts.reference import COOLDOWN, FORTNIGHT, MONTH, WEEK, ExpectedAlert, OfferChange, Reference

MINUTE = timedelta(minutes=1)
WINE = "wn_4417"
A, B, IMPORTED, IN_EUROS = SHOPS = ("mch_082", "mch_083", "mch_084", "mch_085")
ALERTS = {
    "target": {"target": 10_000},
    "shop": {"target": 10_000, "shop": B},
    "any": {},
    "search": {"target": 10_000},
    "any-search": {},
    "low": {"kind": "low"},
    "back": {"kind": "back"},
}
# Few prices, so that many are equal: around the target of 100, and 5% below one another, to the cent.
CENTS = (15_000, 12_000, 10_001, 10_000, 9_990, 9_500, 9_501, 9_025, 9_000, 8_000)
# The rates move some of these across the target, and across a drop. None comes within a cent of either.
EURO_CENTS = (12_040, 8_760, 8_160, 7_140)
RATES = ("1.10", "1.20", "1.30")
# Each step takes a minute, so the next one comes just before a period ends, or exactly at its end.
PERIODS = [period - early * MINUTE for period in (COOLDOWN, WEEK, FORTNIGHT, MONTH) for early in (1, 2, 3)]
WEIGHTS = {
    "change": 16,
    "sell_out": 5,
    "lapse": 4,
    "return_unchanged": 4,
    "wait": 10,
    "lag": 2,
    "send_late_price": 1,
    "redrive": 1,
    "set_rate": 2,
    "merge": 1,
    "snooze": 2,
    "pause": 2,
    "edit": 1,
    "create": 2,
}


def draw_history(seed):
    """Returns the steps for `History.take`. Most alerts are there from the start, and others are created on the way."""
    dice = random.Random(seed)
    shops = dice.choice([(A,), (A, B), (A, B), (A, B, IMPORTED), (A, IN_EUROS), SHOPS])
    steps = [("create", owner) for owner in ALERTS if dice.random() < 0.7]
    for name in dice.choices(list(WEIGHTS), list(WEIGHTS.values()), k=dice.randint(12, 36)):
        steps.append((name, *_draw_arguments(name, shops, dice)))
    return [*steps, ("wait", MONTH)]


def _draw_arguments(name, shops, dice):
    def draw_price(shop):
        return shop, dice.choice(EURO_CENTS if shop == IN_EUROS else CENTS)

    match name:
        case "change" | "send_late_price":
            return draw_price(dice.choice(shops))
        case "sell_out" | "lapse" | "return_unchanged":
            return [dice.choice(shops)]
        case "wait":
            return [dice.choice(PERIODS)]
        case "lag":
            return [draw_price(dice.choice(shops)) for _ in range(dice.randint(2, 3))], dice.choice([1, 2, 200])
        case "redrive":
            return [dice.randrange(30)]
        case "set_rate":
            return [dice.choice(RATES)]
        case "merge":
            return [dice.choice(CENTS)]
        case "snooze":
            return dice.choice(list(ALERTS)), dice.choice(PERIODS)
        case "edit":
            return dice.choice(["target", "shop", "search"]), dice.choice([9_200, 10_000, 12_500])
    return [dice.choice(list(ALERTS))]


class History:
    """One wine and an alert of each kind, each with an owner of its own. A step that makes no sense does nothing."""

    def __init__(self, site):
        self.site, self.clock, self.began_at = site, site.clock, site.clock.now
        self.reference = Reference()
        self.alerts, self.last_changes, self.last_prices = {}, {}, {}
        self.reasons = Counter()
        self.set_rate(RATES[1])

    def live(self, steps):
        for number, step in enumerate(steps):
            try:
                self.take(*step)
            except AssertionError as error:
                error.add_note("\n".join(map(str, steps[: number + 1])))
                raise

    def take(self, step, *arguments):
        self.wait(MINUTE)
        getattr(self, step)(*arguments)

    def wait(self, period):
        self.clock.now += period
        self.site.wake()
        self._compare(self.reference.send_held_back(self.clock.now))

    def change(self, shop, cents):
        self.lag([(shop, cents)], batch=200)

    def return_unchanged(self, shop):
        if shop in self.last_prices:
            self.change(shop, self.last_prices[shop])

    def lag(self, prices, batch):
        """Lets the shops make all these changes before the first is matched.

        A new shop keeps its first price. Whether a second one is its arrival depends on where the batch ends.
        """
        changes, new_shops = [], {shop for shop, _ in prices} - self.last_changes.keys()
        for number, (shop, cents) in enumerate(prices):
            last = self.last_changes.get(shop)
            if last is None or (last.cents != cents and shop not in new_shops):
                change = OfferChange(
                    WINE,
                    shop,
                    cents,
                    currency="EUR" if shop == IN_EUROS else "",
                    is_first_import=last is None and shop == IMPORTED,
                    age=timedelta(seconds=len(prices) - number),
                )
                self.site.send(change, self.clock.now - change.age)
                self.last_changes[shop], self.last_prices[shop] = change, cents
                changes.append(change)
        self._compare(self.reference.process(changes, self.clock.now), batch)

    def sell_out(self, shop):
        if (last := self.last_changes.get(shop)) and (last.cents or last.is_lapse):
            self._end(OfferChange(WINE, shop, None))

    def lapse(self, shop):
        if (last := self.last_changes.get(shop)) and last.cents:
            self._end(OfferChange(WINE, shop, None, is_lapse=True))

    def _end(self, change):
        self.site.send(change, self.clock.now)
        self.last_changes[change.shop] = change
        self._compare(self.reference.process([change], self.clock.now))

    def send_late_price(self, shop, cents):
        if shop in self.last_changes:
            self.site.send(OfferChange(WINE, shop, cents, "EUR" if shop == IN_EUROS else ""), self.began_at)
            self._compare([])

    def redrive(self, which):
        """Delivers an event again that the ledger has forgotten. It may bring news forward, and repeats no email."""
        self.site.redrive(which)
        sent, now = self.site.take_emails(), self.clock.now
        news = [each for owner, _, _ in sent for each in self.reference.look_again(self.alerts[owner], WINE, now)]
        self._assert_equal(sent, news)

    def set_rate(self, dollars_per_euro):
        self.site.set_rate(Decimal(dollars_per_euro))
        self.reference.rates[self.clock.now.date()] = Fraction(dollars_per_euro)

    def merge(self, cents):
        """An operator finds that a shop has sold the wine under another name for ten days."""
        change = OfferChange(WINE, f"mch_{90 + len(self.last_changes)}", cents, is_merged=True, age=timedelta(days=10))
        self.site.merge(change, self.clock.now - change.age)
        self.last_changes[change.shop] = change
        self._compare(self.reference.process([change], self.clock.now))

    def create(self, owner):
        if owner not in self.alerts:
            self.alerts[owner] = ExpectedAlert(owner, [WINE], **ALERTS[owner])
            self.site.create_alert(self.alerts[owner])
            self._compare(self.reference.add(self.alerts[owner], self.clock.now))

    def edit(self, owner, target):
        if (alert := self.alerts.get(owner)) and alert.target != target:
            alert.target = target
            self.site.edit(alert)
            self._compare(self.reference.add(alert, self.clock.now))

    def snooze(self, owner, period):
        if (alert := self.alerts.get(owner)) and not alert.is_paused:
            alert.snoozed_until = self.clock.now + period
            self.site.snooze(owner, period)

    def pause(self, owner):
        """Pauses an alert, or resumes one that is paused."""
        if alert := self.alerts.get(owner):
            alert.is_paused, alert.snoozed_until = not alert.is_paused, None
            (self.site.pause if alert.is_paused else self.site.resume)(owner)
            self._compare(self.reference.check(alert, self.clock.now))

    def _compare(self, reports, batch=200):
        self._assert_equal(self.site.take_emails(batch), reports)

    def _assert_equal(self, sent, reports):
        expected = [(each.owner, each.wine, each.cents) for each in reports]
        assert sorted(sent) == sorted(expected), f"sent {sent}, expected {reports}"
        self.reasons.update(each.reason for each in reports)
