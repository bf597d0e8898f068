"""Runs the product's part of the cellar benchmark in a separate process, and prints its result as JSON.

night         values all cellars
nights        does that for one night after the other, until it is stopped
import ROWS   previews and imports a CellarTracker file with this many different bottles
"""

# ruff: noqa: E402 (Django is set up before its models are imported)
from __future__ import annotations

import json
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from itertools import count
from typing import Any

import django

django.setup()
from django.db import connection, transaction

from tests.benchmarks.cellars_fill import SLOT
from tests.benchmarks.costs import measuring, peak_memory_mb
from winecellar.cellars.importing.apply.services import apply_import
from winecellar.cellars.importing.preview.services import preview_file
from winecellar.cellars.models import Cellar
from winecellar.cellars.valuation.nightly import value_cellars

COLUMNS = (
    "iWine Barcode Location Bin Size Currency Valuation Price NativePrice NativePriceCurrency StoreName PurchaseDate "
    "BottleNote Vintage Wine Locale Country Region SubRegion Appellation Producer Type Color WA WS CT BeginConsume "
    "EndConsume"
)


def value_night(slot: datetime) -> dict[str, Any]:
    durations = []

    @contextmanager
    def fenced() -> Iterator[None]:
        began = time.perf_counter()
        with transaction.atomic():
            yield
        durations.append(time.perf_counter() - began)

    connection.ensure_connection()
    with measuring(connection.connection) as costs:
        value_cellars(slot=slot, fenced=fenced, progress=lambda *_, **__: None, now=datetime.now(UTC))
    longest = max(durations)
    return {
        **costs,
        "transactions": len(durations),
        "longest_transaction": longest,
        "longest_number": durations.index(longest) + 1,
    }


def value_nights() -> None:
    for days in count(1):
        print("valuing", flush=True)
        value_night(datetime.fromisoformat(SLOT) + timedelta(days=days))


def import_file(rows: int) -> dict[str, Any]:
    content = _export_of(rows)
    cellar, now = Cellar.objects.earliest("id"), datetime.now(UTC)
    began = time.perf_counter()
    preview = preview_file(cellar=cellar, file_name="bench.tsv", content=content, now=now)
    previewed = time.perf_counter()
    report = apply_import(cellar=cellar, import_id=preview.pk, now=now).report
    assert report["new"] == rows, report
    return {
        "preview": previewed - began,
        "apply": time.perf_counter() - previewed,
        "matched": report["matched"],
        "memory_mb": peak_memory_mb(),
    }


def _export_of(rows: int) -> bytes:
    lines = [COLUMNS.replace(" ", "\t")]
    for n in range(rows):
        wine = n * 7919 % 4_000
        lines.append(
            f"{wine}\t{n:010}\tCellar\tBin {n % 300}\t{('750ml', '1.5L', '375ml')[n % 3]}\tEUR\t{n % 900}.5\t20\t"
            f"{5 + n % 90000 / 100:.2f}\tEUR\tUnknown\t{1 + n % 12}/{1 + n % 28}/20{10 + n % 14}\tnote {n}\t"
            f"{1980 + wine % 45}\tWine {wine}\tFrance, Bordeaux\tFrance\tBordeaux\tMédoc\tPauillac\t"
            f"Producer {wine % 5000}\tRed\tRed\t18-19+\t\t93.5\t2020\t2040"
        )
    return "\n".join(lines).encode()


def main() -> None:
    match sys.argv[1:]:
        case ["night"]:
            print(json.dumps(value_night(datetime.fromisoformat(SLOT))))
        case ["nights"]:
            value_nights()
        case ["import", rows]:
            print(json.dumps(import_file(int(rows))))
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
