"""Measures the steps for which people wait: `python -m tests.benchmarks.steps CASE`.

forms    a form and a search suggestion, beside an empty cache and beside 100,000 entries
preview  a new merchant's previews before and after the answers, beside a bare reading of its rows; then next month's
list     a merchant's first list, from `import_catalogue` until its subscriptions have nothing left to do
cellar   a cellar's import on a site with a list of 3,000 rows, half of which are in the cellar's file

Each case starts on an empty site. The figures are CPU seconds of Python and Postgres together, without the start of a
process. Pages are requested through Django's test client. The names are those of `listings`, unless you give your own.
"""

from __future__ import annotations

import csv
import json
import subprocess
import sys
import tempfile
from argparse import ArgumentParser
from dataclasses import dataclass
from itertools import cycle, islice
from pathlib import Path

from tests.benchmarks import listings, server
from tests.benchmarks.catalogue import environment
from winecellar.embedded_postgres import ROOT

DATABASE = "bench-steps"
CHILD = Path(__file__).with_name("steps_child.py")
LISTED_FOR_CELLAR = 3_000
Row = dict[str, str]
Seconds = dict[str, float]  # by step


@dataclass(frozen=True)
class MeasuredSite:
    """A site with the code of a checkout. Its files go into `folder`."""

    checkout: Path
    folder: Path

    def create(self) -> None:
        server.create(DATABASE)
        self._run_python("manage.py", "migrate", "-v0")

    def measure(self, *arguments: str) -> Seconds:
        """Runs steps of `steps_child` in a new process, which has not read any name yet."""
        seconds: Seconds = json.loads(self._run_python("-P", str(CHILD), *arguments).splitlines()[-1])
        return seconds

    def write(self, rows: list[Row]) -> str:
        return listings.write(self.folder / "rows.csv", rows)

    def _run_python(self, *arguments: str) -> str:
        variables = environment(DATABASE) | {
            "PYTHONPATH": str(self.checkout),
            "BENCH_SERVER_PID": (server.CLUSTER.data / "postmaster.pid").read_text().split()[0],
        }
        command = [sys.executable, *arguments]
        return subprocess.check_output(command, cwd=self.checkout, env=variables, text=True)


def measure_list(site: MeasuredSite, rows: list[Row]) -> Seconds:
    numbered = [row | {"id": str(number)} for number, row in enumerate(rows)]
    seconds = site.measure("import", site.write(numbered)) | site.measure("subscriptions")
    return seconds | {"in all": sum(seconds.values())}


def measure_previews(site: MeasuredSite, rows: list[Row]) -> Seconds:
    """In next month's list, a tenth of the prices is lower."""
    first = [{"id": str(n)} | {name: row[name] for name in ("name", "vintage", "price")} for n, row in enumerate(rows)]
    seconds = site.measure("first-previews", site.write(first)) | site.measure("bare-reading")
    second = [row if n % 10 else row | {"price": f"{float(row['price']) * 0.9:.2f}"} for n, row in enumerate(first)]
    return seconds | site.measure("next-preview", site.write(second))


def measure_cellar(site: MeasuredSite, rows: list[Row], count: int) -> Seconds:
    """Gives the cellar's file other vintages of the same names if it needs more rows."""
    measure_list(site, rows[:LISTED_FOR_CELLAR])
    server.execute("VACUUM ANALYZE", DATABASE)
    names = rows[LISTED_FOR_CELLAR // 2 :]
    bottles = []
    for number, row in enumerate(islice(cycle(names), count)):
        repeat = number // len(names)
        vintage = str(2012 - repeat) if repeat else row["vintage"]
        wine = {"Wine": row["name"], "Producer": row.get("producer", ""), "Vintage": vintage}
        wine |= {"Size": "750 ml", "Quantity": "1"}  # without a size, a name with “6x75cl” counts as six bottles
        bottles.append(wine | {"Price paid": row["price"], "Location": f"Rack {number // 50}"})
    return site.measure("cellar", site.write(bottles)) | site.measure("cellar-worker") | site.measure("cellar-undo")


def read_rows(names: Path | None, count: int) -> list[Row]:
    if names is None:
        return list(listings.make_rows(count))
    with names.open(encoding="utf-8", newline="") as file:
        return list(islice(csv.DictReader(file), count))


def measure(site: MeasuredSite, case: str, names: Path | None, count: int) -> Seconds:
    site.create()
    if case == "forms":
        return site.measure("forms")
    if case == "preview":
        return measure_previews(site, read_rows(names, count))
    if case == "list":
        return measure_list(site, read_rows(names, count))
    return measure_cellar(site, read_rows(names, count + LISTED_FOR_CELLAR), count)


def main() -> None:
    parser = ArgumentParser(prog="python -m tests.benchmarks.steps", description=__doc__)
    parser.add_argument("case", choices=["forms", "preview", "list", "cellar"])
    parser.add_argument("--rows", type=int, nargs="+", default=[3_000])
    parser.add_argument("--names", type=Path, help="a CSV file with at least name, vintage and price")
    parser.add_argument("--beside", type=Path, metavar="CHECKOUT", help="measure another checkout first")
    options = parser.parse_args()
    checkouts = [options.beside.resolve(strict=True), ROOT] if options.beside else [ROOT]
    with server.running(), tempfile.TemporaryDirectory() as folder:
        for count in options.rows:
            for checkout in checkouts:
                seconds = measure(MeasuredSite(checkout, Path(folder)), options.case, options.names, count)
                print(checkout if options.case == "forms" else f"{checkout}, {count:,} rows")
                for step, took in seconds.items():
                    print(f"  {step:<44}{took:9.3f} s", flush=True)
        server.drop(DATABASE)


if __name__ == "__main__":
    main()
