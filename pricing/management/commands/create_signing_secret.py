"""Creates a merchant's signing secret, or saves the one that its shop system created."""

import sys
from argparse import ArgumentParser
from datetime import datetime
from typing import Any

from pricing.feeds import credentials
from pricing.management.commands import create_feed_key
from pricing.models import Merchant, SigningSecret


class Command(create_feed_key.Command):
    help = "Create a secret with which a merchant signs requests, and show it once."
    copy_prompt = "Copy this secret now. It is not shown again:"

    def add_arguments(self, parser: ArgumentParser) -> None:
        super().add_arguments(parser)
        parser.add_argument(
            "--given",
            action="store_true",
            help="read the secret from standard input, if the shop system has created one",
        )
        parser.add_argument(
            "--for", dest="kind", choices=SigningSecret.Kind.values, default="standard", help="the system that signs"
        )

    def create(self, *, merchant: Merchant, now: datetime, expires_at: datetime | None, **options: Any) -> str | None:
        given = sys.stdin.readline().strip() if options["given"] else None
        secret, text = credentials.create_secret(
            merchant=merchant, note=options["note"], now=now, expires_at=expires_at, text=given, kind=options["kind"]
        )
        if given is None:
            return text
        self.stdout.write(f"The secret was saved under the name {secret.prefix}.")
        return None
