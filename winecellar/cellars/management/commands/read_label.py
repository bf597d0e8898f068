"""Prints the wines that the label in a photo may belong to."""

from argparse import ArgumentParser
from pathlib import Path
from typing import Any

from django.core.management.base import BaseCommand, CommandError
from django.utils import timezone

from winecellar.cellars.photos import reader
from winecellar.cellars.photos.candidates import find_matches
from winecellar.cellars.photos.label_details import find_size, find_vintage
from winecellar.cellars.photos.selectors import list_label_wines


class Command(BaseCommand):
    help = "Reads the label in a photo, and prints the five likeliest wines, one on a line: ID, tab, name."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("photo", type=Path, help="a JPEG, PNG, WebP or HEIC file")

    def handle(self, *args: Any, photo: Path, verbosity: int, **options: Any) -> None:
        if not reader.IS_INSTALLED:
            raise CommandError("Reading labels needs the extra `labels`. See docs/hosting/label-photos.md.")
        try:
            reading = reader.read_photo(photo.read_bytes())
        except OSError as error:
            raise CommandError(f"Cannot read {photo}: {error.strerror or error}.") from error
        except reader.UnusablePhotoError as error:
            raise CommandError(str(error)) from error
        now = timezone.now()
        matches = find_matches(reading.lines, reading.barcode)
        wine_ids = [candidate.wine_id for candidate in matches.candidates]
        rows = list_label_wines(
            wine_ids,
            vintage=find_vintage(reading.lines, this_year=now.year),
            size_ml=find_size(reading.lines),
            is_by_barcode=matches.is_by_barcode,
            now=now,
        )
        for row in rows.values():
            self.stdout.write(f"{row.wine.pk}\t{row.wine.display_name}")
        if verbosity > 1 or not matches.is_sure:
            texts = [*(line.text for line in reading.lines), reading.barcode]
            doubt = "" if matches.is_sure else "Not sure. "
            self.stderr.write(f"{doubt}Read: {' | '.join(filter(None, texts)) or 'nothing'}")
