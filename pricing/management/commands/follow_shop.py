"""Reads a shop's price list, shows a preview and, once confirmed, follows the shop."""

import sys
import time
from argparse import ArgumentParser
from contextlib import suppress
from typing import Any

from django.conf import settings
from django.core.management.base import BaseCommand, CommandError
from django.utils import timezone

from pricing.catalogues import importer, report
from pricing.constants import CURRENCIES
from pricing.following import handler
from pricing.following.sources import preview, services
from pricing.models import PriceSource


class Command(BaseCommand):
    help = "Follow a shop: read its product feed, its Shopify or WooCommerce products, or the pages of its sitemap."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("url", help="the web address of the shop or of its product feed")
        parser.add_argument("--yes", action="store_true", help="do not ask for confirmation")
        parser.add_argument("--currency", help="the shop's currency, if its list does not name it, for example EUR")

    def handle(self, *, url: str, yes: bool, currency: str | None, **_: Any) -> None:
        if currency and currency not in CURRENCIES:
            raise CommandError("--currency: use three capital letters, for example EUR.")
        if not yes and not sys.stdin.isatty():
            raise CommandError("Add --yes to follow the shop without confirmation.")
        try:
            source = services.add_source(address=url)
        except services.SourceRefusedError as error:
            raise CommandError(str(error)) from None
        self.stdout.write(f"Reading {source} … This can take a few minutes.")
        _check(source)
        if source.error:
            services.discard(source=source)
            raise CommandError(source.error)
        self.stdout.write(f"{source.get_kind_display()}: {source.url}")
        if source.note:
            self.stdout.write(source.note)
        if source.preview is not None:
            if not (currency or any(source.preview["currencies"])):
                services.discard(source=source)
                raise CommandError("The price list doesn’t name its currency. Add it, for example --currency EUR.")
            for count, text in preview.describe(source.preview, currency=currency or ""):
                self.stdout.write(f"{count:>9,} {text}")
        if not (yes or _confirm(source)):
            services.discard(source=source)
            self.stdout.write("Nothing was changed.")
            return
        try:
            services.follow(source=source, now=timezone.now(), currency=currency or "")
        except services.SourceRefusedError as error:
            services.discard(source=source)
            raise CommandError(str(error)) from None
        self._import(source)

    def _import(self, source: PriceSource) -> None:
        source.refresh_from_db()
        if source.file_id is not None:
            importer.run(file_id=source.file_id, now=timezone.now())
            source.refresh_from_db()
            assert source.file is not None
            for line in report.as_lines(source.file):
                self.stdout.write(line)
        if source.kind == PriceSource.Kind.RATES:
            self.stdout.write("You now follow these exchange rates. We check once a day.")
        elif source.kind == PriceSource.Kind.SITEMAP:
            self.stdout.write("You now follow this shop. A worker reads its pages, first those of wines with an alert.")
        else:
            more = ", and more often for wines with an alert" if source.early_at else ""
            self.stdout.write(f"You now follow this shop. We check once a day{more}.")


def _check(source: PriceSource) -> None:
    """Waits for the host, but not for long: then the source has an error that says how long it takes."""
    while (wait := handler.check_any(source.pk)) and wait <= settings.FETCH_PRIORITY_MAX_WAIT:
        time.sleep(wait.total_seconds())
    source.refresh_from_db()


def _confirm(source: PriceSource) -> bool:
    question = "Follow these exchange rates?" if source.kind == PriceSource.Kind.RATES else "Follow this shop?"
    answer = ""
    with suppress(EOFError):  # Ctrl-D
        answer = input(f"{question} [y/N] ")
    return answer.strip().lower() in {"y", "yes"}
