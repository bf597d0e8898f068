"""Tests the simulated price history."""

from collections import defaultdict
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from itertools import pairwise

import pytest

from pricing.money.reference_rates import reference_rates
from winecellar.demo.data.catalogue import PRICE_ENDINGS, listings
from winecellar.demo.data.load import HISTORY_SEED
from winecellar.demo.data.market import Market, past_prices
from winecellar.demo.traffic.generator import FIRST_PROMOTION

NOW = datetime(2030, 5, 17, 9, 30, tzinfo=UTC)


def history(seed=1):
    return past_prices(seed=seed, listings=listings(), endings=PRICE_ENDINGS, now=NOW)


def test_every_offer_has_a_price_on_the_first_day():
    prices = history()
    first_day = {p.listing for p in prices if p.observed_at < NOW - timedelta(days=89)}
    assert first_day == set(listings())


def test_prices_are_in_order_of_time_and_end_before_now():
    times = [price.observed_at for price in history()]
    assert times == sorted(times)
    assert NOW - timedelta(days=90) <= times[0]
    assert times[-1] < NOW


def test_each_price_of_an_offer_is_a_change():
    series = defaultdict(list)
    for price in history():
        series[price.listing].append(price.price)
    assert all(before != after for prices in series.values() for before, after in pairwise(prices))
    assert 5 < sum(map(len, series.values())) / len(series) < 40


@pytest.mark.slow
def test_the_same_seed_gives_the_same_history():
    assert history(1) == history(1) != history(2)


def test_the_demos_opening_promotion_is_a_new_best_price_whatever_its_seed():
    last = {price.listing: price.price for price in history(HISTORY_SEED)}
    offers = [replace(each, current_price=last[each]) for each in last if each.wine_id == FIRST_PROMOTION[0]]
    best = min(reference_rates()[each.currency].to_usd(each.current_price) for each in offers if not each.terms)
    for seed in range(30):
        promotion = Market(seed=seed, listings=offers, endings=PRICE_ENDINGS).promote(*FIRST_PROMOTION)
        assert promotion.new < best * Decimal("0.97"), "which meets the collector's alert"
