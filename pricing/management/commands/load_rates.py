"""Loads the ECB's exchange rates and releases the prices that waited for them."""

import sys
from argparse import ArgumentParser
from pathlib import Path
from typing import Any

from django.core.management.base import BaseCommand, CommandError
from django.utils import timezone

from jobs.lib.plurals import count_of
from pricing.currencies import rate_loading
from pricing.money import ecb_files
from pricing.offers import release_held_prices


class Command(BaseCommand):
    help = "Load the ECB's exchange rates from a CSV or XML file such as eurofxref.csv, zipped or not."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("file", help="the file, or - for standard input")

    def handle(self, *, file: str, **_: Any) -> None:
        now = timezone.now()
        try:
            content = sys.stdin.buffer.read() if file == "-" else Path(file).read_bytes()
            published = ecb_files.read_ecb_file(content, today=now.date())
        except OSError as error:
            raise CommandError(f"{file}: {error.strerror}.") from None
        except ecb_files.RatesError as error:
            raise CommandError(f"{file}: {error} Nothing was loaded.") from None
        loaded = rate_loading.save_rates(published, source="ECB")
        days = {rate.day for rate in published}
        self.stdout.write(
            f"Rates of {count_of(len(days), 'day')}, {min(days)} to {max(days)}. Added: {loaded.added:,}. "
            f"Corrected: {loaded.corrected:,}. Unchanged: {loaded.known:,}."
        )
        self.stdout.write(
            f"Published prices that waited for a rate: {release_held_prices.release_convertible(now=now):,}."
        )
