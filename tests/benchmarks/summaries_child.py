"""Runs the product's part of the benchmark of summaries in a separate process, and prints its result as JSON.

people COUNT   adds so many people, each with an alert that is met and its old notifications
news           gives each alert a notification that waits for a summary
run            runs the job at 8 AM
"""

# ruff: noqa: E402 (Django is set up before its models are imported)
from __future__ import annotations

import json
import sys
from datetime import UTC, datetime
from decimal import Decimal
from types import SimpleNamespace

import django

django.setup()
from allauth.account.models import EmailAddress
from django.db import connection, transaction

from alerts.deliver.digest.generate import run_daily
from alerts.models import Alert, EmailPreference
from pricing.models import Merchant, Wine
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from tests.benchmarks.costs import measuring
from winecellar.accounts.models import User

SLOT = datetime(2026, 3, 13, 8, tzinfo=UTC)  # a Friday
MERCHANT = "mch_0"
PRICE, TARGET = Decimal(45), Decimal(50)
OLD_NOTIFICATIONS = 25
# In rounds, so that each person's rows are spread over the table.
ADD_NOTIFICATIONS = """
INSERT INTO alerts_notification (alert_id, event_id, state, new_price, target, merchant_name, occurred_at, settled_at)
SELECT alert.id, %(state)s || round, %(state)s, last_notified_price, target, 'Merchant 0', %(at)s, %(at)s
FROM generate_series(1, %(count)s) round, alerts_alert alert ORDER BY round, alert.id
"""


def add_people(count: int) -> None:
    wine_ids = list(Wine.objects.values_list("pk", flat=True))
    prices = [PriceObservation(wine_id, PRICE, SLOT) for wine_id in wine_ids]
    record_observations(merchant=Merchant.objects.get(pk=MERCHANT), observations=prices, attributes={}, now=SLOT)

    users = User.objects.bulk_create(User(email=f"reader{number}@bench.example") for number in range(count))
    EmailAddress.objects.bulk_create(
        EmailAddress(user=user, email=user.email, primary=True, verified=True) for user in users
    )
    EmailPreference.objects.bulk_create(EmailPreference(pk=user.pk, frequency="daily") for user in users)
    met = {"state": Alert.State.FIRED, "last_notified_price": PRICE, "last_notified_at": SLOT}
    Alert.objects.bulk_create(
        Alert(user=user, wine_id=wine_ids[user.pk % len(wine_ids)], target=TARGET, **met) for user in users
    )
    add_notifications("sent", OLD_NOTIFICATIONS)


def add_notifications(state: str, count: int) -> None:
    with connection.cursor() as cursor:
        cursor.execute(ADD_NOTIFICATIONS, {"state": state, "count": count, "at": SLOT})


def run_job() -> dict[str, float]:
    run = SimpleNamespace(
        job="daily-summaries", scheduled_for=SLOT, fenced=transaction.atomic, progress=lambda *_, **__: None
    )
    connection.ensure_connection()
    with measuring(connection.connection) as costs:
        run_daily(run)  # type: ignore[arg-type]
    return costs


def main(step: str, *arguments: str) -> dict[str, float]:
    if step == "run":
        return run_job()
    if step == "people":
        add_people(int(arguments[0]))
    else:
        add_notifications("collected", 1)
    return {}


if __name__ == "__main__":
    print(json.dumps(main(*sys.argv[1:])), flush=True)
