"""Measures the CPU time of the job `daily-summaries`, for people without news and for people who all have some.

    python -m tests.benchmarks.summaries   2,000 and 20,000 people; about three minutes

Everybody gets daily summaries, and has an alert for one of 1,000 wines with 25 old notifications. With news, one more
waits for the summary. Each figure is the median of three runs. Needs Linux.

On the machine of docs/internals/performance.md, the CPU times of Python and Postgres were:

    people   without news           all with news
     2,000   0.01 s, under 0.01 s    1.1 s, 0.29 s
    20,000   0.01 s, under 0.01 s   10.0 s, 2.7 s
"""

from __future__ import annotations

import argparse
import signal
import sys
from statistics import median

from tests.benchmarks import server, site

WINES = 1_000
CHILD = "tests.benchmarks.summaries_child"
FORGET_SUMMARIES = "TRUNCATE alerts_digest, jobs_delivery, jobs_message"


def measure(*, summaries: int, runs: int) -> dict[str, float]:
    """Returns the median CPU seconds of Python and Postgres. Each run must create this many summaries."""
    results = []
    for _ in range(runs):
        server.execute(FORGET_SUMMARIES, site.DATABASE)
        server.execute("VACUUM ANALYZE", site.DATABASE)
        results.append(site.call(CHILD, "run"))
        [(created,)] = server.execute("SELECT count(*) FROM alerts_digest", site.DATABASE)
        if created != summaries:
            raise RuntimeError(f"The job has created {created} summaries instead of {summaries}.")
    return {name: median(costs[name] for costs in results) for name in ("cpu", "server_cpu")}


def report(case: str, costs: dict[str, float]) -> None:
    print(f"{case}: Python {costs['cpu']:.2f} s, Postgres {costs['server_cpu']:.2f} s", flush=True)


def run(counts: list[int], *, runs: int) -> None:
    for people in counts:
        site.fill(WINES, 0)
        site.call(CHILD, "people", str(people))
        report(f"{people:,} people without news", measure(summaries=0, runs=runs))
        site.call(CHILD, "news")
        report(f"{people:,} people with news", measure(summaries=people, runs=runs))


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.summaries", description=__doc__.splitlines()[0])
    parser.add_argument("--people", type=int, nargs="+", default=[2_000, 20_000], help="the sizes of the site")
    parser.add_argument("--runs", type=int, default=3, help="how often each case is measured")
    options = parser.parse_args()
    with server.running():
        try:
            run(options.people, runs=options.runs)
        finally:
            server.drop(site.DATABASE)


if __name__ == "__main__":
    main()
