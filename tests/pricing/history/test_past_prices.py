"""A wine's usual and lowest price."""

from datetime import timedelta

import pytest
from django.utils import timezone

from jobs.testing import run_pending
from pricing.history.past_prices import USUAL_PERIOD
from pricing.history.recent_prices import load_histories
from pricing.models import Availability
from pricing.offers.services import withdraw_offers
from pricing.sale_states import EndReason
from tests.helpers.alerts.market import moment, sell, shop
from tests.helpers.cast import wine
from tests.helpers.lines_run import count_lines_run
from tests.helpers.pricing.pasts import LAPSED, NOW, SOLD_OUT, offer_with, past_of


@pytest.mark.parametrize(
    ("changes", "usual"),
    [
        ({90: 40, 8: 44, 1: 40}, 40),
        ({400: 20, 60: 52, 3: 38}, 52),
        ({90: 50, 46: 40}, 40),
        ({90: 50, 44: 40}, 50),
        ({14: 50}, 50),
        ({13: 50, 1: 40}, None),
        ({200: 50, 80: SOLD_OUT, 3: 40}, None),
        ({200: 50, 70: SOLD_OUT, 3: 40}, 50),
    ],
)
def test_the_usual_price_is_the_middle_one_of_the_days_in_stock(changes, usual):
    assert past_of(offer_with(changes)).usual == usual


@pytest.mark.parametrize(
    ("changes", "usual"),
    [
        ({90: 40, 80: SOLD_OUT, 1: 40}, 52),
        ({90: 40, 80: LAPSED, 1: 40}, 40),
        ({90: 40, 80: LAPSED}, 52),
        ({90: 40, 80: LAPSED, 5: SOLD_OUT, 1: 40}, 52),
    ],
)
def test_a_dearer_shop_stands_in_unless_the_offer_returns_from_a_lapse(changes, usual):
    assert past_of(offer_with(changes), offer_with({90: 52}, at="B")).usual == usual


@pytest.mark.parametrize(("has_arrived", "before_sale"), [(True, 52), (False, 40)])
def test_a_shop_that_we_only_begin_to_read_makes_no_sale_and_no_usual_price(has_arrived, before_sale):
    past = past_of(offer_with({90: 52}), offer_with({1: 40}, at="B", has_arrived=has_arrived))
    assert (past.usual, past.before_sale) == (52, before_sale)


def test_the_lowest_price_is_an_earlier_one_and_needs_some_history():
    lowest = past_of(offer_with({200: 38, 150: 52, 100: 38, 95: 52, 1: 30})).lowest_before
    assert (lowest.price, lowest.at) == (38, NOW - timedelta(days=100))
    assert past_of(offer_with({5: 52, 1: 30})).lowest_before is None


@pytest.mark.django_db
@pytest.mark.slow
@pytest.mark.parametrize("is_marked", [True, False])
def test_the_stored_history_has_the_old_low_and_knows_a_lapse(is_marked):
    for days, amount in [(300, 45), (250, 30), (200, 47), (150, 40)]:
        sell("US", amount, days_ago=days)
    sell("GB", 52, days_ago=150, currency="USD")
    at = moment(80)
    withdraw_offers(merchant=shop("US"), wine_ids=[wine().pk], at=at, reason=EndReason.NOT_CONFIRMED, now=at)
    sell("US", 40, days_ago=2)
    run_pending("price-history")
    assert Availability.objects.filter(is_lapse=True).update(is_lapse=is_marked) == 1

    now = timezone.now()
    stored = past_of(*load_histories([wine().pk], since=now - USUAL_PERIOD)[wine().pk], now=now)
    assert (stored.usual, stored.lowest_before.price) == (40, 30)


def test_ten_times_the_returns_of_an_offer_are_about_ten_times_the_work():
    def work_for(days):
        history = offer_with({day: SOLD_OUT if day % 2 else 40 + day for day in range(days, 0, -1)})
        return count_lines_run(lambda: past_of(history))

    assert work_for(1_000) < 12 * work_for(100)
