"""Adds the wines of a table to the catalogue."""

import sys
from argparse import ArgumentParser
from io import BytesIO
from pathlib import Path
from typing import Any

from django.conf import settings
from django.core.management.base import BaseCommand, CommandError
from django.urls import reverse
from django.utils import timezone

from jobs.lib.plurals import count_of
from pricing.models import Wine
from pricing.names.well_known_wines import STARTER_FILE
from pricing.tables.limits import UnreadableFileError
from pricing.wine_tables import wine_tables
from pricing.wine_tables.wine_table_rows import UNUSED, WINE_KINDS

MAX_PRINTED_WINES = 10
MAX_PRINTED_PROBLEMS = 20
FIELDS = (*WINE_KINDS, UNUSED)


class Command(BaseCommand):
    help = (
        "Add the wines of a table: CSV or a workbook with the columns name, producer, vintage, size, colour and region."
    )

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("file", nargs="?", type=Path, help="the table, or - for standard input")
        parser.add_argument("--starter", action="store_true", help="add our own list of well-known wines instead")
        parser.add_argument(
            "--column",
            action="append",
            default=[],
            metavar="NAME=FIELD",
            help=f"read a column as one of: {', '.join(FIELDS)}",
        )

    def handle(self, *, file: Path | None, starter: bool, column: list[str], **_: Any) -> None:
        if starter == (file is not None):
            raise CommandError("Specify either a file or --starter.")
        columns = dict(each.rpartition("=")[::2] for each in column)
        if "" in columns or not set(columns.values()) <= set(FIELDS):
            raise CommandError(f"--column: write NAME=FIELD, where FIELD is one of {', '.join(FIELDS)}.")
        try:
            if file == Path("-"):
                result = wine_tables.add_table(BytesIO(sys.stdin.buffer.read()), now=timezone.now(), columns=columns)
            else:
                with (file or STARTER_FILE).open("rb") as stream:
                    result = wine_tables.add_table(stream, now=timezone.now(), columns=columns)
        except OSError as error:
            raise CommandError(f"Could not read {file}: {error.strerror}.") from None
        except UnreadableFileError as error:
            raise CommandError(str(error)) from None
        if len(result.wine_ids) <= MAX_PRINTED_WINES:
            for wine in Wine.objects.filter(pk__in=result.wine_ids).order_by("name", "vintage"):
                self.stdout.write(f"{settings.SITE_URL}{reverse('wine', args=[wine.pk])}  {wine.full_name}")
        self.stdout.write(f"Added {count_of(result.added, 'wine')}. Already in the catalogue: {result.known:,}.")
        for problem in result.problems[:MAX_PRINTED_PROBLEMS]:
            self.stdout.write(problem)
        if len(result.problems) > MAX_PRINTED_PROBLEMS:
            self.stdout.write(f"Problems not shown: {len(result.problems) - MAX_PRINTED_PROBLEMS:,}.")
        for note in () if starter else result.notes:
            self.stdout.write(note)
