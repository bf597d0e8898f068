from argparse import ArgumentParser
from typing import Any

from django.core.exceptions import ValidationError
from django.core.management.base import BaseCommand, CommandError
from django.utils import timezone

from jobs.lib.plurals import count_of
from pricing.currencies.price_field import read_typed_price
from pricing.models import Merchant, Wine
from winecellar.purchases import labels
from winecellar.purchases.selectors import is_selling
from winecellar.purchases.stock_counts import set_stock


class Command(BaseCommand):
    help = (
        "Set how many bottles of a wine a merchant sells, and their price. Example: set_stock mch_082 wn_4417 24 154.00"
    )

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("merchant", help="the merchant ID, for example mch_082")
        parser.add_argument("wine", help="the wine ID, for example wn_4417")
        parser.add_argument("bottles", type=int, help="the number of bottles")
        parser.add_argument("price", help="the price of one bottle, for example 154.00")
        parser.add_argument("--currency", default="USD", help="the currency of the price (default: USD)")

    def handle(self, *args: Any, **options: Any) -> None:
        text, currency = options["price"], options["currency"]
        try:
            price = read_typed_price(text, currency, strict=True)
        except ValidationError as error:
            raise CommandError(f"{text!r} is not a price in {currency}. {error.message}") from error
        try:
            item = set_stock(
                merchant=Merchant.objects.get(pk=options["merchant"]),
                wine=Wine.objects.get(pk=options["wine"]),
                on_hand=options["bottles"],
                price=price,
                currency=currency,
                now=timezone.now(),
            )
        except Merchant.DoesNotExist as error:
            raise CommandError("There is no merchant with this ID.") from error
        except Wine.DoesNotExist as error:
            raise CommandError("There is no wine with this ID.") from error
        except ValidationError as error:
            raise CommandError("; ".join(error.messages)) from error
        bottles = count_of(item.on_hand, "bottle")
        self.stdout.write(f"{item}: {bottles} at {item.currency} {item.price}, {item.reserved} of them reserved")
        if not is_selling(item.merchant_id):
            self.stderr.write(labels.NOT_FOR_SALE)
