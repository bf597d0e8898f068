"""Revokes a feed key at once."""

from argparse import ArgumentParser
from typing import Any

from django.core.management.base import BaseCommand, CommandError
from django.utils import timezone

from pricing.feeds import credentials
from pricing.models import FeedKey, SigningSecret


class Command(BaseCommand):
    help = "Revoke the feed key with this prefix (the eight characters after wck_)."
    model: type[FeedKey | SigningSecret] = FeedKey
    metavar = "PREFIX"
    not_found = "There is no feed key with the prefix {prefix}."
    already_revoked = "This key is already revoked."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("prefix", metavar=self.metavar)

    def handle(self, *args: Any, **options: Any) -> None:
        found = self.model._default_manager.filter(prefix=options["prefix"]).first()
        if found is None:
            raise CommandError(self.not_found.format(prefix=options["prefix"]))
        if not credentials.revoke(found, now=timezone.now()):
            raise CommandError(self.already_revoked)
        self.stdout.write(f"Revoked {found.prefix} of {found.merchant_id}.")
