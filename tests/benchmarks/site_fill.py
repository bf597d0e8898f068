"""Creates and fills the tables of the benchmark site in a separate process: wines, merchants with keys, and alerts."""

# ruff: noqa: E402 (Django is set up before its models are imported)
from __future__ import annotations

import json
import sys

import django

django.setup()
from django.core.management import call_command
from django.utils import timezone

from alerts.models import Alert
from pricing.feeds import credentials
from pricing.models import Merchant, Wine
from tests.benchmarks.bare_view import TABLE
from winecellar.accounts.models import User

SENDERS = 4


def main(wines: int, alerts: int, unmet_alerts: int = 0) -> list[str]:
    """The targets are $101. Merchants send $99 to $100.99, so an alert is met by its first drop, and stays met.

    The `unmet_alerts` wait for lower prices than any merchant sends.
    """
    call_command("migrate", verbosity=0)
    with django.db.connection.cursor() as cursor:
        cursor.execute(TABLE)
    Wine.objects.bulk_create(
        Wine(id=f"wn_{number}", name=f"Wine {number}", producer="P", vintage=2016, colour="red", country="France")
        for number in range(wines)
    )
    people = max(100, alerts)
    users = [User.objects.create_user(f"person{n}@bench.example", confirmed=True, name="P") for n in range(people)]
    Alert.objects.bulk_create(
        Alert(user=users[n], wine_id=f"wn_{n * wines // alerts}", target=101, state=Alert.State.ARMED)
        for n in range(alerts)
    )
    unmet = [
        Alert(user=users[n // wines % people], wine_id=f"wn_{n % wines}", target=49 + n % 50, state=Alert.State.ARMED)
        for n in range(unmet_alerts)
    ]
    Alert.objects.bulk_create(unmet, batch_size=1_000)
    made = []
    for number in range(SENDERS):
        merchant = Merchant.objects.create(id=f"mch_{number}", name=f"Merchant {number}")
        made.append(credentials.create_key(merchant=merchant, note="bench", now=timezone.now())[1])
    return made


if __name__ == "__main__":
    print(json.dumps(main(*map(int, sys.argv[1:]))), flush=True)
