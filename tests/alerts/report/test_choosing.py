"""A report that chooses its wines part by part names the same ones as if it had seen them all."""

import random
from collections import Counter
from decimal import Decimal

import pytest

from alerts.report import choosing
from alerts.report.choosing import WaitingNotification, choose_best
from pricing.times import ALWAYS


def found(pk, alert_id, wine, price, old_price=None, size_ml=750):
    old = old_price and Decimal(old_price)
    return WaitingNotification(pk, alert_id, "evt", ALWAYS, old, Decimal(price), f"wn_{wine}", str(wine), size_ml)


def choose(rows, among=None):
    return choose_best(rows, Counter(row.alert_id for row in among or rows))


def test_the_biggest_drop_comes_first_then_bottles_by_price_and_name_and_then_other_sizes():
    rows = [
        found(5, 1, "e", 50, old_price=100),
        found(4, 1, "d", 9, old_price=10),
        found(3, 1, "b", 20, old_price=10),
        found(2, 1, "c", 20),
        found(1, 1, "a", 5, size_ml=375),
    ]
    assert choose(rows[::-1]) == rows


def test_very_many_searches_name_fewer_wines_each_but_each_names_its_best(monkeypatch):
    monkeypatch.setattr(choosing, "ENOUGH_NOTIFICATIONS", 2)
    rows = [found(10 * alert_id + wine, alert_id, wine, 20 + wine) for alert_id in (1, 2, 3) for wine in range(5)]
    assert [row.id for row in choose(rows)] == [10, 20, 30]


@pytest.mark.parametrize("enough", [7, 2_500])
def test_choosing_in_parts_gives_the_same_wines_in_the_same_order(enough, monkeypatch):
    monkeypatch.setattr(choosing, "ENOUGH_NOTIFICATIONS", enough)
    for seed in range(10):
        chance = random.Random(seed)
        seen, chosen = [], []
        for wine in range(40):
            price, old_price = chance.randint(10, 14), chance.choice([None, 15])
            part = [found(10 * wine + pk, pk, wine, price, old_price) for pk in range(1, 5) if chance.random() < pk / 4]
            seen += part
            chosen = choose(chosen + part, among=seen)
        assert chosen == choose(seen)
