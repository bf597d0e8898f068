"""Measures what saved searches add to the cost of a price, and how long their emails take, with real processes.

    python -m tests.benchmarks.searches   0, 10,000 and 100,000 searches; about fifteen minutes

Prices arrive at the promised 52 a second. First, no search can match them. Then some searches that do match are added.
Last, each on a new site, one search finds all of 100,000 wines (broad_search.py), and a sale meets many broad searches
(broad_sale.py).
"""

from __future__ import annotations

import argparse
import signal
import sys
from collections.abc import Sequence

from tests.benchmarks import broad_sale, broad_search, server, site, traffic
from tests.benchmarks.traffic import PER_SECOND, RunningSite, summarize
from winecellar.default_settings import SEARCHES_PER_USER

FILL = "tests.benchmarks.searches_fill"
SENT = "SELECT event_id, extract(epoch FROM settled_at)::float8 FROM alerts_notification WHERE state = 'sent'"
UNSENT = "SELECT count(*) FROM alerts_notification WHERE state <> 'sent'"


def cost_per_price(running: RunningSite, seconds: float) -> dict[str, float]:
    """Returns the CPU microseconds of each process, from the request until all queues are empty."""
    before = running.cpu_seconds()
    prices = summarize(running.send(PER_SECOND, seconds))["count"]
    traffic.drain()
    return {name: 1e6 * (used - before[name]) / prices for name, used in running.cpu_seconds().items()}


def email_delays(running: RunningSite, seconds: float) -> list[float]:
    """Returns the seconds from each found wine's 202 to its email."""
    running.reset_prices()
    site.call(FILL, "matching", str(traffic.ALERTS))
    traffic.drain()
    sent = running.send(PER_SECOND, seconds)
    traffic.drain()
    accepted = {event_id: at for sender in sent for event_id, at in sender.events.items()}
    [(unsent,)] = server.execute(UNSENT, site.DATABASE)
    [(dead_letters,)] = server.execute("SELECT count(*) FROM jobs_deadletter", site.DATABASE)
    if unsent or dead_letters:
        raise RuntimeError(f"{unsent} notifications were not sent, and there are {dead_letters} dead letters")
    return [sent_at - accepted[event_id] for event_id, sent_at in server.execute(SENT, site.DATABASE)]


def run(counts: Sequence[int], *, seconds: float) -> list[float]:
    """Prints all results, and returns the delays."""
    keys = site.fill(traffic.WINES, 0)
    site.call(FILL, "names")
    with traffic.running_site(keys) as running:
        cost_per_price(running, seconds / 4)  # warm-up
        totals = []
        for count in (0, *counts):
            site.call(FILL, "others", str(count))
            server.execute("VACUUM ANALYZE", site.DATABASE)
            costs = cost_per_price(running, seconds)
            totals.append(sum(costs.values()))
            shown = ", ".join(f"{name} {cost:,.0f}" for name, cost in costs.items())
            print(f"{count:>7,} searches: CPU µs per price: {shown}; {totals[-1] / totals[0]:.2f} × none", flush=True)
        delays = email_delays(running, 2 * seconds)
    median = traffic.percentile(delays, 0.5)
    print(f"{len(delays)} wines found; from 202 to email p50 {median:.0f} s, longest {max(delays):.0f} s")
    return delays


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.searches", description=__doc__)
    parser.add_argument("--searches", type=int, nargs="+", default=[10_000, 100_000], help="ascending numbers")
    parser.add_argument("--seconds", type=float, default=30, help="of prices for each number")
    parser.add_argument("--wines", type=int, default=100_000, help="that the broad search finds")
    parser.add_argument("--broad-searches", type=int, default=SEARCHES_PER_USER, help="that the sale meets")
    parser.add_argument("--workers", type=int, default=1, help="during the sale")
    parser.add_argument("--only", choices=["many", "broad", "sale"], help="one of the three parts")
    options = parser.parse_args()
    with server.running():
        try:
            if options.only in (None, "many"):
                run(options.searches, seconds=options.seconds)
            if options.only in (None, "broad"):
                broad_search.run(options.wines)
            if options.only in (None, "sale"):
                broad_sale.run(options.broad_searches, workers=options.workers)
        finally:
            server.drop(site.DATABASE)


if __name__ == "__main__":
    main()
