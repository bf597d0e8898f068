"""A site lives through a year: shops close, refuse us and return, wines come and go, and the site is often off.

The reference model gets what the shops showed whenever we read them, and says which emails have to follow.
"""

import random
from collections import Counter
from dataclasses import dataclass, field
from datetime import datetime, timedelta

import pytest

from alerts.saved_search import SavedSearch
from jobs.testing import run_job
from pricing.following.handler import check_any
from pricing.models import AnyOffer, FetchHost, Listing, PriceSource
from tests.helpers import soak
from tests.helpers.alerts.reference import ExpectedAlert, OfferChange, Reference
from tests.helpers.alerts.simulation import SiteClock, create_real_alert, read_offers, take_emails
from tests.helpers.sources.following import follow
from tests.helpers.sources.servers import open_shop
from winecellar.demo.stubs.scripts import EmailScript
from winecellar.demo.stubs.shops import LocalShop, ShopBottle

__all__ = ["open_shop"]
pytestmark = pytest.mark.django_db(transaction=True)

DAY = timedelta(days=1)
HOLIDAYS = (range(60, 84), range(200, 242))
TROUBLES = ("reset*9999", "403*9999", "500*9999")
PRODUCER = "Domaine Essai"
TARGET = 5000
PRICES = (7000, 6000, 5800, 5700, 5100, 5000, 4900, 4750, 4500, 4000)  # some steps are 5%, and some are less
# Ten wines, which is as many as an email shows.
MERLOTS = ("Merlot 2018", "Merlot 2019", "Merlot 2020")
SYRAHS = ("Syrah 2019", "Syrah 2020")
WINES = (*MERLOTS, *SYRAHS, "Malbec 2019", "Grenache 2019", "Gamay 2019", "Carignan 2019", "Cinsault 2020")
# Nobody watches these. They keep a list from shrinking so much that it counts as incomplete.
OTHER_BOTTLES = [ShopBottle(f"Bodega Prueba Rioja {year}", "20.00", "Bodega Prueba") for year in range(2000, 2015)]


@dataclass
class Bottle:
    """A wine at one shop. The chances are per day."""

    wine: str
    prices: tuple[int, ...] = PRICES
    chance_of_new_price: float = 0.12
    chance_of_leaving: float = 0.02
    absences: tuple[int, ...] = (1, 3, 10, 45)
    days_absent: int = 0

    def __post_init__(self):
        self.cents = self.prices[0]

    def pass_day(self, dice):
        if self.days_absent:
            self.days_absent -= 1
        elif dice.random() < self.chance_of_leaving:
            self.days_absent = dice.choice(self.absences)
        if dice.random() < self.chance_of_new_price:
            self.cents = dice.choice(self.prices)


def corner_bottles():
    return [
        Bottle("Merlot 2018", prices=(3000,), chance_of_leaving=0),  # must not mute the other vintages
        Bottle("Merlot 2019"),
        Bottle("Syrah 2019"),
        Bottle("Syrah 2020", days_absent=20),
        Bottle("Malbec 2019", prices=(6000, 4500), chance_of_new_price=0.25),  # the same sale again and again
        Bottle("Grenache 2019", prices=(4900, 4500), chance_of_new_price=1),  # flaps below the target
        Bottle("Carignan 2019", prices=(4500,), chance_of_leaving=0.2, absences=(25, 40)),
    ]


def harbour_bottles():
    return [
        Bottle("Merlot 2019"),
        Bottle("Merlot 2020", days_absent=10),
        Bottle("Syrah 2019", chance_of_leaving=0.1),
        Bottle("Malbec 2019", prices=(7000,)),
        Bottle("Gamay 2019", prices=(4500,), chance_of_leaving=0.3, absences=(1, 4)),
    ]


def market_bottles():
    return [Bottle("Syrah 2019", prices=(3800, 6000, 7000)), Bottle("Cinsault 2020", prices=(4800, 4400, 6000))]


@dataclass
class Shop:
    name: str
    server: LocalShop
    bottles: list[Bottle]
    source_id: int = 0
    days_of_trouble: int = 0
    days_tried_in_vain: int = 0
    read_at: datetime | None = None
    seen: dict[str, int] = field(default_factory=dict)  # the offers that count
    times_missing: dict[str, int] = field(default_factory=dict)
    first_missed_at: dict[str, datetime] = field(default_factory=dict)

    def pass_day(self, dice):
        if self.days_of_trouble:
            self.days_of_trouble -= 1
        elif dice.random() < 0.01:
            self.start_trouble(dice, days=dice.choice([2, 5, 30, 50]))
        if not self.days_of_trouble:
            self.server.script = EmailScript("")
        for bottle in self.bottles:
            bottle.pass_day(dice)
        self.publish()

    def start_trouble(self, dice, *, days):
        self.days_of_trouble, self.server.script = days, EmailScript(dice.choice(TROUBLES))

    def publish(self):
        self.server.bottles = OTHER_BOTTLES + [
            ShopBottle(f"{PRODUCER} {wine}", f"{cents / 100:.2f}", PRODUCER) for wine, cents in self.listed().items()
        ]

    def listed(self):
        return {each.wine: each.cents for each in self.bottles if not each.days_absent}

    def see_list(self, *, is_first_import=False):
        """Returns what has changed. A wine that is missing once has lapsed, and the second time it has sold out."""
        listed, changes = self.listed(), []
        for wine, cents in listed.items():
            self.times_missing[wine] = 0
            if cents != self.seen.get(wine):
                changes.append(OfferChange(wine, self.name, cents, is_first_import=is_first_import))
        for wine in sorted(self.times_missing.keys() - listed):
            self.times_missing[wine] += 1
            if self.times_missing[wine] == 1:
                self.first_missed_at[wine] = self.read_at
            if wine in self.seen or self.times_missing[wine] == 2:
                changes.append(OfferChange(wine, self.name, None, is_lapse=wine in self.seen))
        self.seen = listed
        return changes

    def sell_out(self, now):
        """A wine has also sold out a week after it was missing once, as of that time."""
        changes = []
        for wine, missed_at in sorted(self.first_missed_at.items()):
            if self.times_missing[wine] == 1 and now - missed_at >= 7 * DAY:
                self.times_missing[wine] = 2
                changes.append(OfferChange(wine, self.name, None, age=now - missed_at))
        return changes

    def lapse(self, now):
        """The offers end when we last saw them."""
        lapsed, self.seen = self.seen, {}
        return [OfferChange(wine, self.name, None, is_lapse=True, age=now - self.read_at) for wine in lapsed]


class SimulatedYear:
    """Does everything both on the site and in the reference, and collects where their emails differ."""

    def __init__(self, open_shop, monkeypatch):
        self.open_shop = open_shop
        self.clock = SiteClock(monkeypatch, step=timedelta(milliseconds=1))
        self.reference = Reference()
        self.shops = []
        self.day = 0
        self.happened = Counter()
        self.faults = []

    def live(self, *, days, seed):
        dice, first_day = random.Random(seed), self.clock.now
        self.follow_shop("Corner Cellars", "shopify", corner_bottles())
        self.follow_shop("Harbour Wines", "woocommerce", harbour_bottles())
        self.create_first_alerts()
        plans = {
            15: lambda: self.shops[1].start_trouble(dice, days=35),
            25: self.create_later_alerts,
            45: lambda: self.follow_shop("Market Hall", "shopify", market_bottles()),
        }
        for self.day in range(1, days + 1):
            # The hour moves, so that no week or month ends while the site is reading its shops.
            self.clock.now = first_day + self.day * (DAY + timedelta(minutes=40))
            for shop in self.shops:
                shop.pass_day(dice)
            is_off = any(self.day in holiday for holiday in HOLIDAYS) or dice.random() < 0.4
            if self.day in plans or not is_off:
                self.run_site()
            if self.day in plans:
                plans[self.day]()

    def follow_shop(self, name, system, bottles):
        shop = Shop(name, self.open_shop(system, count=0, name=name), bottles, read_at=self.clock.now)
        shop.publish()
        shop.source_id = follow(shop.server).pk
        self.shops.append(shop)
        self.compare(self.reference.process(shop.see_list(is_first_import=True), self.clock.now))

    def create_first_alerts(self):
        for wine in ("Merlot 2019", "Syrah 2019", "Malbec 2019", "Grenache 2019", "Gamay 2019", "Carignan 2019"):
            self.create_alert(ExpectedAlert("target", [wine], TARGET))
            self.create_alert(ExpectedAlert("no-target", [wine]))
        for wine in ("Merlot 2019", "Syrah 2019"):
            self.create_alert(ExpectedAlert("low", [wine], kind="low"))
        for wine in ("Syrah 2019", "Gamay 2019", "Carignan 2019"):
            self.create_alert(ExpectedAlert("back", [wine], kind="back"))
        self.create_alert(ExpectedAlert("vintages", MERLOTS, TARGET), any_vintage=True)
        self.create_alert(ExpectedAlert("vintages", SYRAHS), any_vintage=True)
        self.create_alert(ExpectedAlert("search", WINES, TARGET), search=SavedSearch("essai"))
        self.create_alert(ExpectedAlert("search-no-target", WINES), search=SavedSearch("essai"))
        self.create_alert(ExpectedAlert("overlap", ["Merlot 2019"], TARGET))
        self.create_alert(ExpectedAlert("overlap", MERLOTS, 5800), any_vintage=True)
        self.create_alert(ExpectedAlert("overlap", MERLOTS), search=SavedSearch("essai merlot"))
        self.create_alert(ExpectedAlert("overlap", SYRAHS, TARGET), search=SavedSearch("essai syrah"))

    def create_later_alerts(self):
        self.create_alert(ExpectedAlert("later", WINES, 5800), search=SavedSearch("essai"))
        self.create_alert(ExpectedAlert("later-no-target", WINES), search=SavedSearch("essai"))
        self.create_alert(ExpectedAlert("later-vintages", MERLOTS, 6000), any_vintage=True)

    def create_alert(self, expected, **options):
        wine = None if "search" in options else Listing.objects.filter(title__endswith=expected.wines[0]).first().wine
        create_real_alert(expected, wine=wine, **options)
        self.compare(self.reference.add(expected, self.clock.now))

    def run_site(self):
        run_job("alert-snoozes")
        held_back = self.reference.send_held_back(self.clock.now)
        self.happened["held back"] += len(held_back)
        self.compare(held_back, is_one_list=False)
        for shop in self.shops:
            if self.read(shop):
                reports = self.reference.process(shop.sell_out(self.clock.now), self.clock.now)
                self.compare(reports + self.reference.process(shop.see_list(), self.clock.now))
        run_job("unconfirmed-offers")
        for shop in self.shops:
            self.check_lapse(shop)
        run_job("missing-wines")
        sold_out = [change for shop in self.shops for change in shop.sell_out(self.clock.now)]
        self.compare(self.reference.process(sold_out, self.clock.now))

    def read(self, shop):
        """Checks the shop while that is due, for an hour. Returns whether we got its list."""
        switched_off_at = self.clock.now + timedelta(hours=1)
        while (due_at := PriceSource.objects.get(pk=shop.source_id).due_at) < switched_off_at:
            self.clock.now = max(self.clock.now, due_at)
            FetchHost.objects.update(free_at=self.clock.now, next_start_at=self.clock.now, requests=0)
            check_any(shop.source_id)
            if not shop.days_of_trouble:
                shop.days_tried_in_vain, shop.read_at = 0, self.clock.now
                return True
        shop.days_tried_in_vain += bool(shop.days_of_trouble)
        return False

    def check_lapse(self, shop):
        """The day of a lapse depends on the retries, so the reference takes it from the site, within limits."""
        has_offers = AnyOffer.objects.filter(merchant__sources=shop.source_id, withdrawn_at=None).exists()
        assert has_offers or shop.days_tried_in_vain >= 7, f"day {self.day}: a shop has lost its offers too early"
        assert not has_offers or shop.days_tried_in_vain < 25, f"day {self.day}: a dead shop still has offers"
        if shop.seen and not has_offers:
            self.happened["lapse"] += 1
            self.compare(self.reference.process(shop.lapse(self.clock.now), self.clock.now))

    def compare(self, reports, *, is_one_list=True):
        emails = take_emails()
        titles = dict(Listing.objects.values_list("wine_id", "title"))
        sent = Counter(
            (owner, titles[wine_id].removeprefix(f"{PRODUCER} "), cents)
            for email in emails
            for owner, wine_id, cents in read_offers(email)
        )
        expected = {(each.owner, each.wine, each.cents): each.reason for each in reports}
        recipients = Counter(email.to[0] for email in emails)
        faults = {
            "missed": [(*offer, reason) for offer, reason in expected.items() if offer not in sent],
            "false": [offer for offer in sent if offer not in expected],
            "named twice": [offer for offer, count in sent.items() if count > 1],
            "several emails": [address for address, count in recipients.items() if count > 1 and is_one_list],
        }
        self.faults += [(kind, f"day {self.day}: {kind}: {each}") for kind, found in faults.items() for each in found]
        self.happened.update(expected.values())
        self.happened["overlap"] += len(reports) - len(expected)
        self.clock.now += timedelta(minutes=3)  # a search waits for two minutes after an email


@pytest.mark.parametrize(
    ("days", "seed"),
    [
        pytest.param(100, 0, marks=pytest.mark.soak(minutes=2)),
        *[pytest.param(365, soak.SEED + number, marks=pytest.mark.soak(minutes=5)) for number in range(3)],
    ],
)
def test_people_hear_what_the_rules_promise_once_and_in_one_email_for_each_list(open_shop, monkeypatch, days, seed):
    year = SimulatedYear(open_shop, monkeypatch)
    year.live(days=days, seed=seed)

    counts = Counter(kind for kind, _ in year.faults)
    assert not counts, "\n".join(description for _, description in year.faults)
    reasons = ("already within", "arrival", "crossing", "sale", "further drop", "return after a month")
    for case in (*reasons, "new low", "back in stock", "held back", "overlap", "lapse"):
        assert year.happened[case], f"This seed has no {case}."
