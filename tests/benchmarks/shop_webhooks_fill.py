"""Follows the shop of `shop_webhooks` in a separate process, and gives its first wines an alert each."""

# ruff: noqa: E402 (Django is set up before its models are imported)
from __future__ import annotations

import io
import json
import sys
from datetime import timedelta

import django

django.setup()
from django.conf import settings
from django.core.management import call_command
from django.utils import timezone

from alerts.models import Alert
from jobs.worker.process.draining import drain
from pricing.feeds import credentials
from pricing.models import Listing, Merchant
from tests.helpers.feeds.shops import SECRET
from winecellar.accounts.models import User


def main(address: str, alerts: int, target: int) -> str:
    """Returns the merchant's ID. Person 1 has an alert for product 1, and so on."""
    call_command("migrate", verbosity=0)
    settings.FETCH_PAUSE = timedelta(0)
    call_command("follow_shop", address, "--yes", stdout=io.StringIO())
    drain()
    merchant = Merchant.objects.get()
    credentials.create_secret(merchant=merchant, note="", now=timezone.now(), text=SECRET, kind="woocommerce")
    wine_ids = dict(Listing.objects.values_list("system_id", "wine_id"))
    for number in range(1, alerts + 1):
        person = User.objects.create_user(f"person{number}@bench.example", confirmed=True, name="P")
        wine_id = wine_ids[f"woocommerce/{number}"]
        Alert.objects.create(user=person, wine_id=wine_id, target=target, state=Alert.State.ARMED)
    return merchant.pk


if __name__ == "__main__":
    print(json.dumps(main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]))), flush=True)
