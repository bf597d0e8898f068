"""Measures importing a merchant's nightly catalogue in which one price in twenty has changed: `python -m
tests.benchmarks.catalogue`.

SQL fills the database as the previous night's import would have. Then a separate process imports the file with the
product's code, and reports its time and memory. For comparison, the server copies the same rows with COPY into a bare
table and with INSERT … SELECT into one with the columns of a listing.

    --rows 1000000   number of rows; --changed 0.05 the share of changed prices
    --missing 0.2    the share of rows that tonight's file lacks, so that their offers end
    --profile        prints the time by function
"""

from __future__ import annotations

import argparse
import cProfile
import json
import os
import pstats
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from random import Random
from threading import Event

from tests.benchmarks import server
from tests.benchmarks.process import server_cpu_seconds
from winecellar.embedded_postgres import ROOT

DATABASE = "bench-catalogue"
MERCHANT = "mch_bench"
LAST_NIGHT = datetime(2026, 3, 13, 2, tzinfo=UTC)
TONIGHT = LAST_NIGHT + timedelta(days=1)
HEAD = "id,title,producer,size,vintage,gtin,lwin,price,currency,availability,url,colour\n"
# Creates wines, listings and offers from the staged rows, as if last night's file had been imported.
FILL = """
INSERT INTO pricing_wine (id, name, producer, vintage, size_ml, colour, country, region, gtin, lwin, retired_at)
SELECT 'wn_' || n, 'Cuvée ' || n, 'Domaine Essai', 2019, 750, 'red', 'France', '', '', '', NULL FROM {table};
INSERT INTO pricing_listing (merchant_id, source_id, title, name, vintage, non_vintage, pack, size_ml, gtin, lwin,
    said_wine_id, unclear, wine_id, matched_by, price, currency, occurred_at, in_file, file_said, file_asked)
SELECT '{merchant}', s.source_id, s.title, pricing_comparable(s.title), 2019, false, 1, 750, '', '', '', '', 'wn_' || n,
       'name', s.price::numeric, 'USD', '{time}', true, details, price_digest
FROM (SELECT s.*, {digests} FROM {table} s) s ORDER BY n;
INSERT INTO pricing_offer (merchant_id, wine_id, price_usd, occurred_at, seen_at, event_id)
SELECT '{merchant}', 'wn_' || n, price::numeric, '{time}', '{time}', 'evt_' || n FROM {table} ORDER BY n;
"""


def row(n: int, price: str) -> str:
    return (
        f"sku-{n},Cuvée {n},Domaine Essai,75cl,2019,,,{price},USD,in stock,https://shop.example/wines/cuvee-{n},red\n"
    )


def write(path: Path, rows: int, changed: float, missing: float = 0) -> None:
    """Writes a catalogue in which about one price in twenty is a dollar lower than the night before."""
    every = round(1 / changed) if changed else 0
    with path.open("w", encoding="utf-8") as file:
        file.write(HEAD)
        for n in range(1, rows + 1):
            if missing and n % round(1 / missing) == 0:
                continue
            price = 20 + n % 300
            file.write(row(n, f"{price - 1 if every and n % every == 0 else price}.00"))


def read(words: Sequence[str] | None = None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.catalogue")
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--changed", type=float, default=0.05)
    parser.add_argument("--missing", type=float, default=0)
    parser.add_argument("--profile", action="store_true")
    parser.add_argument("--keep", action="store_true", help="leave the filled database, and use it if it is there")
    parser.add_argument("--child", choices=("prepare", "take"), help=argparse.SUPPRESS)
    parser.add_argument("--file", type=Path, help=argparse.SUPPRESS)
    return parser.parse_args(words)


def main() -> None:
    options = read()
    if options.child:
        child(options)
        return
    with server.running():
        taken, server_cpu, plain = measured(options)
        print(f"{options.rows:,} rows, {options.changed:.0%} changed, on {server.described()}")
    print(
        f"  taken:   {taken['rows_per_second']:>9,.0f} rows/s, {taken['seconds']:.1f} s,"
        f" {taken['memory_mb']:.0f} MB; processor: ours {taken['cpu']:.1f} s, the server's {server_cpu:.1f} s"
    )
    for name, seconds in taken["parts"].items():
        print(f"    {name:<10} {seconds:6.1f} s")
    print(f"  plain:   {options.rows / plain:>9,.0f} rows/s, {plain:.1f} s: COPY and INSERT … SELECT of the same rows")
    print(f"  ratio:   {taken['seconds'] / plain:.1f}")
    print(f"  beside:  another merchant's price of one of the wines took at most {taken['longest_request']:.2f} s")
    print(f"  counted: {taken['counts']}")


def measured(options: argparse.Namespace) -> tuple[dict, float, float]:
    """Returns the result of the import, the server's CPU seconds for it, and the seconds of the plain copy."""
    with tempfile.TemporaryDirectory() as folder:
        before, tonight = Path(folder) / "before.csv", Path(folder) / "tonight.csv"
        write(before, options.rows, 0)
        write(tonight, options.rows, options.changed, options.missing)
        filled = f"{DATABASE}-{options.rows}"
        if not (options.keep and exists(filled)):
            server.create(filled)
            subprocess.run(
                [sys.executable, "manage.py", "migrate", "-v0"], cwd=ROOT, env=environment(filled), check=True
            )
            again(options, "prepare", before, filled)
            server.execute("VACUUM ANALYZE", filled)
        server.create(DATABASE, template=filled)
        server.execute("CHECKPOINT")
        plain = plainly(tonight)
        server_cpu = server_cpu_seconds()
        taken = again(options, "take", tonight, DATABASE)
        server_cpu = server_cpu_seconds() - server_cpu
        if not options.keep:
            server.drop(filled)
        server.drop(DATABASE)
    return taken, server_cpu, plain


def exists(database: str) -> bool:
    return bool(server.execute(f"SELECT 1 FROM pg_database WHERE datname = '{database}'"))


def environment(database: str) -> dict[str, str]:
    return {
        **os.environ,
        "DATABASE_URL": server.url(database).replace("postgresql", "postgres"),
        "DJANGO_SETTINGS_MODULE": "winecellar.settings",
        "LOG_LEVEL": "WARNING",
    }


def again(options: argparse.Namespace, part: str, file: Path, database: str) -> dict:
    """Runs a part of this module in a process of its own and returns its output."""
    words = [sys.executable, "-m", "tests.benchmarks.catalogue", "--child", part, "--file", str(file)]
    words += ["--profile"] if options.profile else []
    done = subprocess.run(words, cwd=ROOT, env=environment(database), stdout=subprocess.PIPE, text=True, check=True)
    return dict(json.loads(done.stdout))


def child(options: argparse.Namespace) -> None:
    import django

    django.setup()
    print(json.dumps(prepare(options.file) if options.child == "prepare" else take(options.file, options.profile)))


def prepare(path: Path) -> dict[str, int]:
    from django.db import connection

    from pricing.catalogues import files, leases
    from pricing.catalogues.importing import diff, importer
    from pricing.catalogues.importing.prefetcher import Prefetcher
    from pricing.models import CatalogueSettings, Merchant

    merchant = Merchant.objects.create(id=MERCHANT, name="Bench", currency="USD")
    file = files.receive(
        merchant=merchant, name=path.name, data=blocks(path), as_of=LAST_NIGHT, send=False, by="bench", now=LAST_NIGHT
    )
    leased = leases.claim(file_id=file.pk, now=LAST_NIGHT)
    assert leased is not None
    ahead = Prefetcher()
    importer.step(leased, ahead, now=LAST_NIGHT)
    ahead.close()
    digests = diff.ROW_DIGESTS.replace("%(reading)s", str(leased.reading))
    with connection.cursor() as cursor:
        cursor.execute(FILL.format(table=leased.stage, merchant=MERCHANT, time=LAST_NIGHT, digests=digests))
    leases.refuse(leased, "It was for the benchmark.", now=LAST_NIGHT)
    CatalogueSettings.objects.update(rows=leased.rows, as_of=LAST_NIGHT)
    return {"rows": leased.rows}


def take(path: Path, profile: bool) -> dict:
    from pricing.catalogues import files
    from pricing.catalogues.importing import importer
    from pricing.catalogues.reports import report
    from pricing.models import Merchant

    parts: dict[str, float] = {}
    began = last = time.perf_counter()

    def lap(name: str) -> None:
        nonlocal last
        parts[name] = parts.get(name, 0.0) + time.perf_counter() - last
        last = time.perf_counter()

    profiler = cProfile.Profile() if profile else None
    if profiler:
        profiler.enable()
    merchant = Merchant.objects.get(pk=MERCHANT)
    file = files.receive(
        merchant=merchant, name=path.name, data=blocks(path), as_of=TONIGHT, send=False, by="bench", now=TONIGHT
    )
    lap("receive")
    is_done = Event()
    with ThreadPoolExecutor(1) as pool:
        requests = pool.submit(send_prices, is_done)
        try:
            importer.run(file_id=file.pk, now=TONIGHT, progress=lambda file: lap(file.status))
        finally:
            is_done.set()
        lap("done")
        seconds = time.perf_counter() - began
    if profiler:
        profiler.disable()
        pstats.Stats(profiler, stream=sys.stderr).sort_stats("tottime").print_stats(45)
    file.refresh_from_db()
    return {
        "rows_per_second": file.rows / seconds,
        "seconds": seconds,
        "cpu": time.process_time(),
        "memory_mb": resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024,
        "parts": parts,
        "counts": {name: getattr(file, name) for name in (*report.COUNTS, "lapsed")},
        "longest_request": max(requests.result(), default=0),
    }


def send_prices(is_done: Event) -> list[float]:
    """Records another merchant's prices of the same wines, ten a second. Returns the seconds that each took."""
    from django.db import connection

    from pricing.models import Merchant, Wine
    from pricing.offers.services import record_observations
    from pricing.price_rules import PriceObservation

    merchant = Merchant.objects.create(id="mch_beside", name="Beside")
    wines, random, durations = Wine.objects.count(), Random(1), []
    while not is_done.wait(0.1):
        observation = PriceObservation.of(f"wn_{random.randint(1, wines)}", Decimal(50), "USD", TONIGHT)
        began = time.perf_counter()
        record_observations(merchant=merchant, observations=[observation], attributes={}, now=TONIGHT)
        durations.append(time.perf_counter() - began)
    connection.close()
    return durations


def blocks(path: Path) -> Iterator[bytes]:
    with path.open("rb") as file:
        while block := file.read(1 << 20):
            yield block


def plainly(path: Path) -> float:
    """Returns the seconds for copying the same rows with COPY, then into a table with a listing's key and columns."""
    columns = ", ".join(f"{name} text" for name in HEAD.strip().split(","))
    with server.connect(DATABASE) as session:
        session.execute(f"CREATE UNLOGGED TABLE plain_stage ({columns})")
        session.execute("CREATE TABLE plain_listing (LIKE pricing_listing INCLUDING ALL)")
        began = time.perf_counter()
        with session.cursor().copy("COPY plain_stage FROM STDIN (FORMAT csv, HEADER)") as copy:
            for block in blocks(path):
                copy.write(block)
        session.execute(
            "INSERT INTO plain_listing (merchant_id, source_id, title, name, vintage, non_vintage, pack, size_ml, gtin,"
            " lwin, said_wine_id, unclear, matched_by, price, currency, occurred_at, in_file)"
            " SELECT 'mch_bench', id, title, title, vintage::int, false, 1, 750, '', '', '', '', '', price::numeric,"
            " currency, clock_timestamp(), true FROM plain_stage"
        )
        seconds = time.perf_counter() - began
        session.execute("DROP TABLE plain_stage, plain_listing")
    return seconds


if __name__ == "__main__":
    main()
