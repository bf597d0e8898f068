from argparse import ArgumentParser
from typing import Any

from django.core.management.base import BaseCommand, CommandError
from django.db import OperationalError, connection

from jobs.lib.database import describe_error
from jobs.lib.database.pooler import shares_sessions
from jobs.lib.plurals import count_of
from pricing.history import daily_store, rebuilding
from pricing.search import index as search_index

HISTORY = "price-history"
OTHERS = {"analytics-rollup": daily_store.rebuild, "search-index": search_index.rebuild}


class Command(BaseCommand):
    help = "Rebuild derived data while the system runs: the price history, the daily prices or the search index."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("projection", choices=[HISTORY, *OTHERS], help="what to rebuild")
        parser.add_argument("--wine", action="append", help="rebuild only this wine; can be repeated")
        parser.add_argument(
            "--dry-run", action="store_true", help="price-history only: show the differences and change nothing"
        )

    def handle(self, *, projection: str, wine: list[str] | None, dry_run: bool, **_: Any) -> None:
        if projection == HISTORY:
            self._history(wine, dry_run=dry_run)
            return
        if dry_run:
            raise CommandError(f"--dry-run only works for {HISTORY}. Nothing was changed.")
        rows = OTHERS[projection](wine, progress=self._progress)
        self.stdout.write(self.style.SUCCESS(f"Rebuilt {count_of(rows, 'row')}."))

    def _history(self, wine: list[str] | None, *, dry_run: bool) -> None:
        _refuse_pooler()
        with rebuilding.compare_with_log(wines=wine) as found:
            self.stdout.write(
                f"Prices in the message log: {found.derived:,}. Missing in the history: {found.missing:,}. "
                f"Wrong: {found.wrong:,}. Extra: {found.surplus:,}. Older than the log, kept: {found.outside:,}."
            )
            if dry_run:
                self.stdout.write("Nothing was changed.")
            elif not found.any:
                self.stdout.write("The history is correct. Nothing was changed.")
            else:
                rebuilding.rebuild(progress=self._progress)
                self.stdout.write(self.style.SUCCESS("The history was rebuilt."))

    def _progress(self, done: int, wines: int) -> None:
        self.stderr.write(f"{done:,} of {count_of(wines, 'wine')}")


def _refuse_pooler() -> None:
    """Raises CommandError if a pooler may give us another session, which lacks the rebuild's temporary table."""
    remedy = "Run this with a DATABASE_URL of the database server itself. Nothing was changed."
    connection.ensure_connection()
    try:
        is_shared = shares_sessions()
    except OperationalError as error:
        problem = f"Checking the pooler's mode needs two free connections, and failed: {describe_error(error)}."
        raise CommandError(f"{problem} {remedy}") from error
    if is_shared:
        raise CommandError(f"The price history cannot be rebuilt through a pooler in transaction mode. {remedy}")
