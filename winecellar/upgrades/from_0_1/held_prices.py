"""Releases the prices that were held for lack of an exchange rate, although the built-in rates have one."""

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.offers.release_held_prices import release_convertible


def release_waiting(run: Run) -> None:
    run.progress(release_convertible(now=database.now()))
