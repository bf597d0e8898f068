"""Tells Postgres's planner about the rows of a large import.

Autovacuum does that only a minute later. Until then the planner of a small site expects one row in the cellar, and
joins all its rows with each other, so a page of 4,000 rows takes many seconds.
"""

from __future__ import annotations

from jobs.lib.database import execute
from jobs.tasks import task_options
from jobs.tasks.api import task
from winecellar.cellars.importing.parsed_rows import ParsedFile

MANY_ROWS = 200  # fewer are quick with any plan


def renew_statistics_after(parsed: ParsedFile) -> None:
    """Enqueues the task if the file is large. The web server's database role may not analyse tables itself."""
    if len(parsed.lots) + len(parsed.consumed) + len(parsed.notes) >= MANY_ROWS:
        renew_statistics.enqueue()


@task
@task_options(unique=True)
def renew_statistics() -> None:
    execute("SELECT jobs_analyze('{cellars_bottle, cellars_consumption, cellars_rowfacts}')")
