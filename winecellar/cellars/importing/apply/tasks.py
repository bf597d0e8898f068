"""Prepares the cellar's pages after a large import.

The first page would otherwise work out the facts of all new rows. And until autovacuum comes, the planner of a small
site expects one row in the cellar, and joins all its rows with each other. Each takes seconds for 4,000 rows.
"""

from __future__ import annotations

from jobs.failed_work import list_queued, select_dead_letters
from jobs.lib.database import execute
from jobs.tasks import task_options
from jobs.tasks.api import task
from jobs.tasks.work import work_of_task
from winecellar.cellars.importing.parsed_rows import ParsedFile
from winecellar.cellars.matching.facts import describe_cellars
from winecellar.cellars.matching.links import match_due_in_cellar

MANY_ROWS = 200  # fewer are quick with any plan


def prepare_pages_after(parsed: ParsedFile, cellar_id: int) -> None:
    """Enqueues the task if the file is large. The web server's database role may not analyse tables itself."""
    if len(parsed.lots) + len(parsed.consumed) + len(parsed.notes) >= MANY_ROWS:
        prepare_pages.enqueue(cellar_id)


def ask_to_prepare(cellar_id: int) -> bool:
    """Enqueues the task unless it is under way. Returns False if it has failed, and waits for an operator."""
    work = work_of_task(prepare_pages, cellar_id)
    if list_queued(work):
        return True
    if select_dead_letters(work).filter(decision="").exists():
        return False
    prepare_pages.enqueue(cellar_id)
    return True


@task
@task_options(unique=True)
def prepare_pages(cellar_id: int) -> None:
    """Matches and describes the new rows. A page that is opened meanwhile starts at their other end."""
    renew_statistics.call()
    match_due_in_cellar(cellar_id)
    describe_cellars([cellar_id], newest_first=True)
    renew_statistics.call()  # now with the facts


@task
@task_options(unique=True)
def renew_statistics() -> None:
    """Analyses the tables of cellars. It is a task because queued messages may name it."""
    execute("SELECT jobs_analyze('{cellars_bottle, cellars_consumption, cellars_rowfacts}')")
