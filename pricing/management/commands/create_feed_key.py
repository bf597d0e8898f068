"""Creates a merchant's feed key."""

from argparse import ArgumentParser
from datetime import datetime, timedelta
from typing import Any

from django.core.exceptions import ValidationError
from django.core.management.base import BaseCommand, CommandError
from django.utils import timezone

from pricing.feeds import credentials
from pricing.models import Merchant


class Command(BaseCommand):
    help = "Create a feed key for a merchant and show it once."
    copy_prompt = "Copy this key now. It is not shown again:"

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("merchant_id", help="the merchant ID, for example mch_082")
        parser.add_argument("--new-merchant", metavar="NAME", help="create the merchant first, with this name")
        parser.add_argument("--note", default="", help="a note for the list, such as the name of the sending system")
        parser.add_argument(
            "--expires-in-days", type=int, metavar="DAYS", help="days until expiry (default: no expiry)"
        )

    def create(self, *, merchant: Merchant, now: datetime, expires_at: datetime | None, **options: Any) -> str | None:
        """Creates the credential. Returns its text if it is shown, which is possible only now."""
        return credentials.create_key(merchant=merchant, note=options["note"], now=now, expires_at=expires_at)[1]

    def handle(self, *args: Any, **options: Any) -> None:
        now = timezone.now()
        merchant = Merchant.objects.filter(pk=options["merchant_id"]).first()
        if merchant is None:
            if not options["new_merchant"]:
                raise CommandError(
                    f"There is no merchant {options['merchant_id']}. Create it with --new-merchant NAME."
                )
            merchant = Merchant(pk=options["merchant_id"], name=options["new_merchant"])
            try:
                merchant.full_clean()
            except ValidationError as error:
                raise CommandError(" ".join(error.messages)) from None
            merchant.save()
        days = options["expires_in_days"]
        if days is not None and days < 1:
            raise CommandError("--expires-in-days: use at least 1.")
        expires_at = None if days is None else now + timedelta(days=days)
        try:
            text = self.create(merchant=merchant, now=now, expires_at=expires_at, **options)
        except (credentials.TooManyKeysError, ValueError) as error:
            raise CommandError(str(error)) from None
        if text is not None:
            self.stderr.write(self.copy_prompt)
            self.stdout.write(text)
