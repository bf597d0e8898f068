"""Gives the history and the daily prices the merchants' own amounts, where they have only dollars.

A price whose event has left the message log stays in dollars.
"""

from __future__ import annotations

from jobs.lib.database import fetch_tuples
from jobs.scheduler.job import Run
from pricing.history import daily_store

WINES_PER_TRANSACTION = 100
# Each table has an index of just these rows.
OUTDATED_WINES = """
SELECT wine_id FROM pricing_dailyprice WHERE amounts IS NULL
UNION
SELECT wine_id FROM pricing_pricehistory WHERE native_currency IS NULL
ORDER BY wine_id
"""


def restore_amounts(run: Run) -> None:
    wine_ids = [wine_id for (wine_id,) in fetch_tuples(OUTDATED_WINES)]
    for start in range(0, len(wine_ids), WINES_PER_TRANSACTION):
        batch = wine_ids[start : start + WINES_PER_TRANSACTION]
        with run.fenced():
            # The function runs with the owner's rights, since no process may update the history.
            fetch_tuples("SELECT pricing_restore_amounts(%s)", [batch])
            daily_store.rebuild(batch)
        run.progress(start + len(batch), len(wine_ids))
