from argparse import ArgumentParser
from typing import Any

from django.core.management.base import BaseCommand, CommandError
from django.utils import timezone

from pricing.history import removing


class Command(BaseCommand):
    help = "Remove wrong prices from a wine's history, lows and charts. The admin's price history shows the event IDs."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("wine", help="the wine's ID, such as wn_4417")
        parser.add_argument("event", nargs="+", help="the event ID of a price, such as evt_01jq…")
        parser.add_argument("--restore", action="store_true", help="put removed prices back")

    def handle(self, *, wine: str, event: list[str], restore: bool, **_: Any) -> None:
        try:
            if restore:
                prices = removing.restore_prices(wine_id=wine, event_ids=event)
            else:
                prices = removing.remove_prices(wine_id=wine, event_ids=event, now=timezone.now())
        except removing.NotRemovedError as error:
            raise CommandError(str(error)) from error
        text = (
            "Restored ${price} at {merchant}, {time} UTC" if restore else "Removed ${price} at {merchant}, {time} UTC"
        )
        for price in prices:
            time = f"{price.observed_at:%Y-%m-%d %H:%M}"
            self.stdout.write(text.format(price=price.price_usd, merchant=price.merchant_id, time=time))
