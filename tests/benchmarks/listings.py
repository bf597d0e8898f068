"""Measures how fast new listings get their wines: `python -m tests.benchmarks.listings`.

Names share words as real ones do: a few producers have many wines, surnames and vineyards repeat, and places and grapes
are those of the vocabulary. Each command runs in a process of its own on an empty site. The figures are CPU seconds of
that process, without its start, and of Postgres.

    --rows 2000 20000   numbers of rows
    --profile           prints the time by function
"""

from __future__ import annotations

import argparse
import cProfile
import csv
import io
import itertools
import json
import pstats
import random
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from pricing.names.vocabulary import PLACES, WordKind, read_terms
from tests.benchmarks import server
from tests.benchmarks.catalogue import environment
from tests.benchmarks.process import server_cpu_seconds
from winecellar.embedded_postgres import ROOT

DATABASE, TEMPLATE = "bench-listings", "bench-listings-empty"
STARTS, ENDS = "b c d f g l m n p r s t v ch br gr", "a e i o ou an er"
SYLLABLES = [start + end for start in STARTS.split() for end in ENDS.split()]
MAX_TABLE_ROWS = 100_000  # of import_wines


def make_rows(count: int, seed: int = 1) -> Iterator[dict[str, str]]:
    """Yields different wines. Words are drawn by Zipf's law from a stock that does not grow with `count`."""
    rng = random.Random(seed)
    words = ["".join(rng.choices(SYLLABLES, k=rng.choice((2, 3, 3)))).title() for _ in range(20_000)]
    weights = list(itertools.accumulate(1 / (rank + 10) for rank in range(len(words))))
    known = {kind: sorted({term.value for _, term in read_terms() if term.kind is kind}) for kind in WordKind}
    places = [place for place in PLACES.values() if place.colour in ("red", "white")]

    def word() -> str:
        return rng.choices(words, cum_weights=weights)[0]

    seen: set[tuple[str, ...]] = set()
    while True:
        start = rng.choice(("Château", "Domaine", "Bodegas", "", rng.choice(known[WordKind.GIVEN_NAME])))
        producer = f"{start} {word()} {word() if rng.random() < 0.4 else ''}".strip()
        home = rng.sample(places, 4)
        for _ in range(min(int(rng.paretovariate(1.1)), 100)):
            place = rng.choice(home)
            cuvee = rng.choice(("", f"Les {word()}", f"Clos {word()}", "Vieilles Vignes", "Reserva", word()))
            kind = rng.choice((place.name, place.name, rng.choice(known[WordKind(f"{place.colour} grape")])))
            for year in rng.sample(range(2012, 2024), rng.choice((1, 1, 2, 4))):
                size = rng.choices(("75cl", "150cl", "37.5cl"), (20, 2, 1))[0]
                if (row := (producer, f"{kind} {cuvee}".strip(), str(year), size)) in seen:
                    continue
                seen.add(row)
                yield {
                    **dict(zip(("producer", "name", "vintage", "size"), row, strict=True)),
                    **{"id": str(len(seen)), "colour": place.colour, "country": place.country},
                    "price": f"{rng.lognormvariate(3.5, 0.7) + 5:.2f}",
                }
                if len(seen) == count:
                    return


def write(path: Path, rows: list[dict[str, str]]) -> str:
    with path.open("w", newline="", encoding="utf-8") as file:
        writer = csv.DictWriter(file, list(rows[0]))
        writer.writeheader()
        writer.writerows(rows)
    return str(path)


def measure(label: str, command: list[str], *, profile: bool) -> None:
    words = [
        sys.executable,
        "-m",
        "tests.benchmarks.listings",
        *(["--profile"] if profile else []),
        "--child",
        *command,
    ]
    before = server_cpu_seconds()
    done = subprocess.run(words, cwd=ROOT, env=environment(DATABASE), stdout=subprocess.PIPE, text=True, check=True)
    theirs, found = server_cpu_seconds() - before, json.loads(done.stdout)
    print(
        f"  {label:<34}{found['cpu'] + theirs:7.1f} s  (Python {found['cpu']:.1f}, Postgres {theirs:.1f}),"
        f" {found['memory_mb']:.0f} MB, {found['wines']:,} wines",
        flush=True,
    )


def child(command: list[str], *, profile: bool) -> None:
    import django
    from django.core.management import call_command
    from django.db import connection

    django.setup()
    from pricing.models import Merchant, Wine

    for shop in ("first", "second"):
        Merchant.objects.get_or_create(pk=f"mch_{shop}", name=shop, currency="USD", default_size_ml=750)
    profiler = cProfile.Profile()
    began = time.process_time()
    if profile:
        profiler.enable()
    call_command(*command, stdout=io.StringIO(), stderr=io.StringIO())
    profiler.disable()
    found = {"cpu": time.process_time() - began, "memory_mb": resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024}
    print(json.dumps({**found, "wines": Wine.objects.count()}))
    connection.close()
    if profile:
        pstats.Stats(profiler, stream=sys.stderr).sort_stats("cumulative").print_stats(70)


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.listings")
    parser.add_argument("--rows", type=int, nargs="+", default=[2_000, 20_000])
    parser.add_argument("--profile", action="store_true")
    parser.add_argument("--child", nargs="+", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.child:
        child(options.child, profile=options.profile)
        return
    with server.running(), tempfile.TemporaryDirectory() as folder:
        server.create(TEMPLATE)
        subprocess.run([sys.executable, "manage.py", "migrate", "-v0"], cwd=ROOT, env=environment(TEMPLATE), check=True)
        for count in options.rows:
            rows = list(make_rows(count))
            first = write(Path(folder) / "first.csv", rows)
            reworded = [row | {"name": f"{row['producer']} {row['name']}".upper(), "producer": ""} for row in rows]
            second = write(Path(folder) / "second.csv", reworded)
            print(f"{count:,} rows")
            server.create(DATABASE, template=TEMPLATE)
            measure("new listings", ["import_catalogue", "mch_first", first], profile=options.profile)
            measure("the same file again", ["import_catalogue", "mch_first", first], profile=False)
            measure("the same wines of another shop", ["import_catalogue", "mch_second", second], profile=False)
            if count <= MAX_TABLE_ROWS:
                server.create(DATABASE, template=TEMPLATE)
                measure("import_wines", ["import_wines", first], profile=False)
        server.drop(DATABASE)
        server.drop(TEMPLATE)
        print(f"on {server.described()}")


if __name__ == "__main__":
    main()
