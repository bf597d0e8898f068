"""Shows where the time of a single price and of a worker's wake-up goes: `python -m tests.benchmarks.profiles`."""

from __future__ import annotations

import signal
import sys
import tempfile
from collections import Counter
from contextlib import ExitStack
from itertools import pairwise
from pathlib import Path
from statistics import median

from tests.benchmarks import intake, measure, server, site, stopwatch
from tests.benchmarks.process import server_cpu_seconds
from tests.benchmarks.sending import Task, send_all
from tests.benchmarks.systems import OURS, SYSTEMS
from tests.benchmarks.tables import number, table

VIEWS = {"bare view": ("tests.benchmarks.bare_in_project", "/bare"), "price": ("winecellar.wsgi", intake.PRICES)}
TURNS, TURN_SECONDS = 8, 1.0


def read_stages(log: Path, stages: dict[str, str]) -> dict[str, float]:
    """Returns the median milliseconds of each stage. A pass begins with the first stage."""
    marks = [line.split() for line in log.read_text().splitlines()[:-1]]  # the last line may be incomplete
    passes: list[Counter[str]] = []
    for (path, began), (_, ended) in pairwise(marks):
        if path == next(iter(stages)):
            passes.append(Counter())
        if passes and stopwatch.IDLE not in passes[-1]:
            passes[-1][stages[path]] += 1000 * (float(ended) - float(began))
    return {stage: median(each[stage] for each in passes) for stage in stages.values() if stage != stopwatch.IDLE}


def single_price(folder: Path) -> str:
    """Measures CPU time with one sender, so that requests do not overlap. The two views take turns."""
    key, *_ = site.fill(intake.WINES, intake.ALERTS)
    postgres: dict[str, list[float]] = {name: [] for name in VIEWS}
    with ExitStack() as stack:
        tasks = {}
        for name, (module, path) in VIEWS.items():
            application = f"tests.benchmarks.stopwatch:watch_web({module!r})"
            port = stack.enter_context(site.web(application, intake.PRICES, BENCH_STAGES=str(folder / name)))
            tasks[name] = Task(port, path, key, intake.wines_of(0), TURN_SECONDS)
        for _ in range(TURNS):
            for name, task in tasks.items():
                before = server_cpu_seconds()
                sent = send_all([task])
                postgres[name].append(1000 * (server_cpu_seconds() - before) / intake.summarize(sent)["count"])
    columns = [read_stages(folder / name, stopwatch.WEB) | {"Postgres": median(postgres[name])} for name in VIEWS]
    rows = [[stage, *(number(column[stage] or None, 2) for column in columns)] for stage in columns[0]]
    return table(["CPU ms per request", *VIEWS], rows)


def wake_up(folder: Path) -> str:
    measure.prepare(SYSTEMS[OURS])
    total = measure.latency(SYSTEMS[OURS], BENCH_STAGES=str(folder / "worker"))["p50"]
    stages = read_stages(folder / "worker", stopwatch.WORKER)
    rows = {"from the commit to the worker's notification": total - sum(stages.values()), **stages}
    return table(["waking an idle worker", "ms"], [[stage, number(ms, 2)] for stage, ms in rows.items()])


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends the processes that were started
    with server.running(), tempfile.TemporaryDirectory() as folder:
        for profile in (single_price, wake_up):
            print(profile(Path(folder)), flush=True)
        server.drop(site.DATABASE)


if __name__ == "__main__":
    main()
