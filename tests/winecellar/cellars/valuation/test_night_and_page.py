"""The night gives each bottle the value that the cellar's page showed at 02:00, whatever shops have sent."""

import random
from datetime import datetime, timedelta
from decimal import Decimal

import pytest

from jobs.testing import run_pending
from pricing.corrections.services import merge
from pricing.models import ExchangeRate, Merchant, Wine
from pricing.offers.services import lapse_offers, record_observations, withdraw_offers
from pricing.price_rules import PriceObservation
from pricing.sale_states import EndReason
from tests.helpers import soak
from tests.helpers.cast import merchant, person, wine
from tests.helpers.cellars.cast import NIGHT, SLOT, bottle, cellar, valuation, value
from winecellar.accounts.models import User
from winecellar.cellars.models import Cellar
from winecellar.cellars.valuation.history import list_valuation_lines
from winecellar.cellars.valuation.values_now import list_values, sum_worth
from winecellar.cellars.value_sources import Source

pytestmark = [pytest.mark.django_db, pytest.mark.promise]
HOUR, DAY = timedelta(hours=1), timedelta(days=1)
CURRENCIES = ["USD", "EUR", "GBP"]
TERMS = ["", "", "", "gift_box", "in_bond"]
PRICES = ["100", "100", "133.33", "200"]  # few, so that offers tie, and return at their old price
OWNERS = {
    "alice": {},
    "bob": {"country": "US", "includes_untaxed": True},
    "charlie": {"time_zone": "Europe/Berlin"},
}


def send(shop: Merchant, of: Wine, price: str, at: datetime, *, currency: str = "USD", terms: str = "") -> None:
    observation = PriceObservation.of(of.pk, Decimal(price), currency, at, terms=terms)
    record_observations(merchant=shop, observations=[observation], attributes={}, now=at)


def sell_out(shop: Merchant, of: Wine, at: datetime) -> None:
    withdraw_offers(merchant=shop, wine_ids=[of.pk], at=at, reason=EndReason.SOLD_OUT, now=at, terms=None)


def assert_both_give(amount: int, source: Source) -> None:
    bottle(wine())
    value()
    for [line] in (list_values(cellar(), now=SLOT), list_valuation_lines(valuation())):
        assert (line.unit_value, line.source) == (amount, source)


def test_of_offers_that_ended_on_one_day_the_last_one_counts() -> None:
    for hour, price in enumerate(["100", "200", "300"]):
        send(merchant(price, f"Shop {price}"), wine(), price, SLOT - 2 * DAY)
        sell_out(merchant(price, f"Shop {price}"), wine(), SLOT - DAY + hour * HOUR)
    assert_both_give(300, Source.LAST_OFFER)


def test_an_offer_that_is_back_counts_before_the_history_has_its_return() -> None:
    send(merchant("083", "La Cave"), wine(), "200", SLOT - 2 * DAY)
    send(merchant(), wine(), "100", SLOT - 2 * DAY)
    sell_out(merchant(), wine(), SLOT - DAY)
    run_pending("price-history")
    send(merchant(), wine(), "100", SLOT - HOUR)
    assert_both_give(100, Source.OFFER)


@pytest.mark.slow
def test_a_merge_of_two_ended_offers_keeps_the_price_with_which_their_history_ends() -> None:
    for days, of, price in ((4, wine(), "100"), (3, wine("2"), "200")):
        send(merchant(), of, price, SLOT - days * DAY)
        sell_out(merchant(), of, SLOT - days * DAY + HOUR)
    run_pending("price-history")
    merge(wine_id="wn_2", into_id=wine().pk, now=SLOT - DAY)
    assert_both_give(200, Source.LAST_OFFER)


class RandomMarket:
    """Shops that change their offers through the services that feeds use, and cellars with their wines."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.wines = [wine(f"{number}") for number in range(8)]
        self.shops = [
            Merchant.objects.create(id="mch_1", name="Anywhere"),
            Merchant.objects.create(id="mch_2", name="Local", country="US", delivers_to=["US"]),
            Merchant.objects.create(id="mch_3", name="Trade", country="DE", delivers_to=["DE"], tax="excluded"),
        ]
        for days in range(-3, 2):
            for currency in CURRENCIES:
                per_eur = 1 if currency == "EUR" else Decimal(self.random.randint(8_000, 12_000)) / 10_000
                ExchangeRate.objects.create(day=NIGHT + days * DAY, currency=currency, per_eur=per_eur)
        self.cellars = [self._fill_cellar(owner) for owner in OWNERS]

    def _fill_cellar(self, owner: str) -> Cellar:
        choose = self.random.choice
        User.objects.filter(pk=person(owner).pk).update(**OWNERS[owner])
        filled = cellar(owner, currency=choose(CURRENCIES), scales_by_size=choose([True, False]))
        for each in [*self.wines, None]:
            currency = choose(CURRENCIES)
            imported_on = NIGHT - choose([0, 1, 2]) * DAY
            known = [
                {},
                {"size_ml": 1500},
                {"paid": "61.11", "paid_currency": currency},
                {"own_value": "72.22", "own_currency": currency},
                {"imported_value": "83.33", "imported_currency": currency, "imported_value_on": imported_on},
            ]
            for fields in self.random.sample(known, 2):
                bottle(each, inside=filled, quantity=choose([1, 6]), **fields)
        return filled

    def trade(self, *, after: datetime, hours: int) -> None:
        """Makes three changes an hour. Some arrive late, and some have the same time."""
        choose = self.random.choice
        for hour in sorted([*range(1, hours + 1)] * 3):
            shop, of = choose(self.shops), choose(self.wines)
            at = after + choose([hour, hour, self.random.randint(1, hour)]) * HOUR
            if self.random.random() < 0.7:
                send(shop, of, choose(PRICES), at, currency=choose(CURRENCIES), terms=choose(TERMS))
            else:
                sell_out(shop, of, at)

    def run_out_of_wines(self, *, until: datetime) -> None:
        for of in self.random.sample(self.wines, 3):
            for shop in self.shops:
                sell_out(shop, of, until - self.random.randrange(5) * HOUR)

    def lose_a_shop(self, at: datetime) -> None:
        wine_ids = [each.pk for each in self.wines]
        lapse_offers(
            merchant=self.random.choice(self.shops),
            wine_ids=wine_ids,
            seen_before=at,
            reason=EndReason.MERCHANT_SILENT,
            now=at,
        )

    def merge_two_wines(self, at: datetime) -> None:
        merge(wine_id=self.wines.pop().pk, into_id=self.random.choice(self.wines).pk, now=at)


@pytest.mark.slow
@pytest.mark.sampled
@pytest.mark.parametrize("is_caught_up", [False, True], ids=["while the history lags", "a day late"])
@pytest.mark.parametrize("seed", range(soak.SEED, soak.SEED + soak.number(3, 40)))
def test_the_night_and_the_page_give_each_bottle_the_same_value(seed: int, is_caught_up: bool) -> None:
    market = RandomMarket(seed)
    market.trade(after=SLOT - 40 * HOUR, hours=30)
    market.lose_a_shop(SLOT - 10 * HOUR)
    run_pending("price-history")
    market.merge_two_wines(SLOT - 10 * HOUR)
    market.trade(after=SLOT - 10 * HOUR, hours=10)
    market.run_out_of_wines(until=SLOT)
    pages = {each: (list_values(each, now=SLOT), sum_worth(each, now=SLOT)) for each in market.cellars}
    if is_caught_up:
        market.trade(after=SLOT, hours=24)
        run_pending("price-history")

    value()

    for each, (lines, worth) in pages.items():
        night = valuation(each)
        assert sorted(list_valuation_lines(night), key=lambda line: line.bottle_id) == lines
        assert (night.value, night.without_value) == (worth.value, worth.without_value)
