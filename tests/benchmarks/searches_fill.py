"""Gives the benchmark site's wines their producers, and saves searches, in a separate process."""

# ruff: noqa: E402 (Django is set up before its models are imported)
from __future__ import annotations

import json
import random
import sys
import time
from decimal import Decimal

import django

django.setup()
from django.utils import timezone

from alerts.cover.searches import make_keys
from alerts.models import Alert, SearchKey
from alerts.saved_search import SavedSearch
from alerts.services import AlertRequest, create_alert
from pricing.models import Wine
from tests.benchmarks.broad_sale import COLLECTOR, SALE_PRICE
from tests.benchmarks.broad_search import SEARCHER
from tests.helpers.searches.many_wines import copy_wine
from winecellar.accounts.models import User

WINES_PER_PRODUCER = 10
BELOW_ALL_PRICES, AT_THE_LOW_PRICE = Decimal(60), Decimal(101)
ABOVE_ALL_PRICES = Decimal(250)


def producer(number: int) -> str:
    """Returns an invented name, the same for the same number."""
    choose = random.Random(number).choice
    return "".join(choose("bdfgklmnprstv") + choose("aeiou") for _ in range(4)).title()


def name_wines() -> None:
    wines = list(Wine.objects.all())
    for wine in wines:
        wine.producer = producer(int(wine.pk.removeprefix("wn_")) // WINES_PER_PRODUCER)
    Wine.objects.bulk_update(wines, ["producer"], batch_size=500)


def add_others(count: int) -> None:
    """Adds searches that cannot match, until there are `count`."""
    users, producers = list(User.objects.all()), Wine.objects.count() // WINES_PER_PRODUCER
    alerts = []
    for number in range(Alert.objects.count(), count):
        text, target = [
            (producer(producers + number), None),  # a producer that no shop has
            (f"{producer(number % producers)} 2013", None),  # a vintage that no shop has
            ("red france", BELOW_ALL_PRICES),  # every wine, at a price that none reaches
        ][number % 3]
        kind = Alert.Kind.THRESHOLD if target else Alert.Kind.ANY
        search = SavedSearch(text).to_json()
        user = users[number % len(users)]
        alerts.append(Alert(user=user, search=search, kind=kind, target=target, state=Alert.State.ARMED))
    _store_checked(alerts)


def add_collector(count: int) -> None:
    """Adds a user with searches for every wine, each with another price between the sale's and the usual one."""
    user = User.objects.create_user(COLLECTOR, confirmed=True, name="C")
    alerts = []
    for number in range(count):
        target = Decimal(SALE_PRICE) + Decimal(number) / 100
        alerts.append(Alert(user=user, search=SavedSearch().to_json(), target=target, state=Alert.State.ARMED))
    _store_checked(alerts)


def _store_checked(alerts: list[Alert]) -> None:
    """Stores searches as they are after a check that has found nothing."""
    Alert.objects.bulk_create(alerts, batch_size=5_000)
    SearchKey.objects.bulk_create((key for alert in alerts for key in make_keys(alert)), batch_size=5_000)


def add_matching(count: int) -> None:
    """Adds users who each save a search for one producer."""
    producers = Wine.objects.count() // WINES_PER_PRODUCER
    for number in range(count):
        user = User.objects.create_user(f"seeker{number}@bench.example", confirmed=True, name="S")
        wanted = AlertRequest(target=AT_THE_LOW_PRICE, search=SavedSearch(producer(number * producers // count)))
        create_alert(user=user, wine=None, alert_request=wanted, now=timezone.now())


def add_copies(count: int) -> None:
    copy_wine("wn_1", count)


def add_broad() -> float:
    """Adds a user who saves a search for every wine. Returns its time, in seconds since 1970."""
    user = User.objects.create_user(SEARCHER, confirmed=True, name="B")
    wanted = AlertRequest(target=ABOVE_ALL_PRICES, search=SavedSearch())
    create_alert(user=user, wine=None, alert_request=wanted, now=timezone.now())
    return time.time()


if __name__ == "__main__":
    steps = {
        "names": name_wines,
        "others": add_others,
        "matching": add_matching,
        "copies": add_copies,
        "broad": add_broad,
        "collector": add_collector,
    }
    print(json.dumps(steps[sys.argv[1]](*map(int, sys.argv[2:]))), flush=True)
