"""Compares the CPU time of reading plain rows and rows that wait: `python -m tests.benchmarks.waiting_rows NAMES`.

NAMES is a text file with one wine's name in each line. Use some ten thousand real ones, since the readers remember a
few thousand. No database is needed.

    --rows 200000   number of rows in each list; --runs 3 how often each is read
"""

from __future__ import annotations

import argparse
import csv
import io
import os
import time
from collections.abc import Sequence
from datetime import UTC, datetime
from itertools import cycle, islice
from pathlib import Path
from statistics import median

import django

PLAIN = "plain"
# By the name of a list: the pack of its rows, and what follows their names.
LISTS = {
    PLAIN: ("1", ""),
    "a pack of 6": ("6", ""),
    "(OWC 6) in the name": ("1", " (OWC 6)"),
}


def write_list(names: Sequence[str], rows: int, *, pack: str, suffix: str) -> bytes:
    text = io.StringIO()
    writer = csv.writer(text)
    writer.writerow(("SKU", "Wine", "Size", "Pack", "Price"))
    for number, name in enumerate(islice(cycle(names), rows)):
        writer.writerow((f"A{number}", name + suffix, "75cl", pack, f"{10 + number % 300}.50"))
    return text.getvalue().encode()


def measure(data: bytes, rows: int) -> float:
    """Returns the CPU seconds that the readers take for a list."""
    # These need Django to be set up.
    from pricing.catalogues.readers.open_catalogue import open_catalogue
    from pricing.catalogues.readers.options import FileSettings
    from pricing.tables.limits import FileLimits

    limits = FileLimits(text_bytes=len(data), inflation=1, rows=rows)
    settings = FileSettings(currency="EUR")
    start = time.process_time()
    catalogue = open_catalogue(io.BytesIO(data), name="", settings=settings, limits=limits, now=datetime.now(UTC))
    read = sum(1 for _ in catalogue.rows)
    seconds = time.process_time() - start
    assert read == rows
    return seconds


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.waiting_rows")
    parser.add_argument("names", type=Path)
    parser.add_argument("--rows", type=int, default=200_000)
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "winecellar.settings")
    os.environ.setdefault("DATABASE_URL", "postgres://localhost/unused")
    django.setup()

    names = options.names.read_text(encoding="utf-8").splitlines()
    seconds: dict[str, list[float]] = {name: [] for name in LISTS}
    for _ in range(options.runs):  # in turn, since the machine's speed varies
        for name, (pack, suffix) in LISTS.items():
            data = write_list(names, options.rows, pack=pack, suffix=suffix)
            seconds[name].append(measure(data, options.rows))

    print(f"{options.rows:,} rows with {len(set(names)):,} different names; median of {options.runs}")
    for name, times in seconds.items():
        print(f"{name:<20} {median(times):6.1f} s of CPU  {median(times) / median(seconds[PLAIN]):5.2f} times plain")


if __name__ == "__main__":
    main()
