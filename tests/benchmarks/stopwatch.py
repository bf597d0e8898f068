"""Records when each stage of a request or a wake-up begins, in the file BENCH_STAGES. profiles.py reads it.

A stage begins with a call of its function, and lasts until the next stage begins.
"""

import os
import time
from collections.abc import Callable
from functools import wraps
from pathlib import Path
from pkgutil import resolve_name
from typing import Any

IDLE = "idle"
WORKER = {
    "jobs.queue.notifications._parse": "waking a consumer's thread",
    "jobs.worker.partitions.PartitionTracker.acquire": "choosing the partition, opening the transaction",
    "jobs.queue.batches.take": "the claim: lock, order, crash check, acknowledgement, ledger",
    "jobs.queue.batches.read_messages": "reading the messages, calling the handler",
    "tests.benchmarks.routes.seen_many": IDLE,
}
DJANGO = "Django and middleware"
WEB = {
    "django.core.handlers.wsgi.WSGIHandler.__call__": DJANGO,
    "pricing.feeds.views.prices.authenticate": "checking key and rate",
    "pricing.feeds.views.prices.read_headers": "parsing and validating",
    "pricing.feeds.intake.accept": "locking, reading the offer",
    "pricing.feeds.intake.record_observations": "deciding",
    "pricing.offers.services.write_offers": "writing",
    "tests.benchmarks.bare_view.insert": "writing",
    "django.http.response.HttpResponse.__init__": DJANGO,
    "gunicorn.http.wsgi.Response.start_response": "web server",
}


def watch_worker() -> None:
    watch(WORKER, time.perf_counter)


def watch_web(application: str) -> Any:
    """Returns the WSGI application of this module, for gunicorn."""
    loaded = resolve_name(f"{application}:application")
    watch(WEB, time.process_time)
    return loaded


def watch(stages: dict[str, str], clock: Callable[[], float]) -> None:
    log = Path(os.environ["BENCH_STAGES"]).open("a")  # noqa: SIM115  (open until the process ends)

    def timed(function: Callable[..., Any], path: str) -> Callable[..., Any]:
        @wraps(function)
        def call(*args: Any, **kwargs: Any) -> Any:
            log.write(f"{path} {clock()}\n")
            return function(*args, **kwargs)

        return call

    for path in stages:
        owner, _, name = path.rpartition(".")
        setattr(resolve_name(owner), name, timed(resolve_name(path), path))
