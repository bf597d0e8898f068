import random
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

from django.conf import settings
from django.core.management.base import CommandParser
from django.core.management.commands import migrate
from django.db import Error, OperationalError, connections
from django.db.backends.base.base import BaseDatabaseWrapper

from jobs.lib.database import is_locked
from winecellar.deployment.new_database import create_tables


class Command(migrate.Command):
    """Limits how long a migration waits for a lock, since later queries queue behind it, and tries again.

    Creates the tables of a new database from one file.
    """

    def add_arguments(self, parser: CommandParser) -> None:
        super().add_arguments(parser)
        parser.add_argument("--all-migrations", action="store_true", help="run every migration, even in a new database")

    def handle(self, *args: Any, **options: Any) -> None:
        is_plain = not any(options[name] for name in ("all_migrations", "app_label", "plan", "check_unapplied", "fake"))
        if is_plain and create_tables(options["database"]) and options["verbosity"]:
            self.stdout.write("Created the tables of a new database.")
        limit = int(settings.MIGRATION_LOCK_LIMIT.total_seconds() * 1000)
        with lock_timeout(connections[options["database"]], limit):
            for tries_left in reversed(range(settings.MIGRATION_LOCK_TRIES)):
                try:
                    super().handle(*args, **options)
                    return  # noqa: TRY300
                except OperationalError as error:
                    if not is_locked(error) or not tries_left:
                        raise
                    self.stderr.write(f"A table is in use. Trying again soon (attempts left: {tries_left}).")
                    time.sleep(random.uniform(0.5, 1) * limit / 1000)  # noqa: S311


@contextmanager
def lock_timeout(connection: BaseDatabaseWrapper, milliseconds: int) -> Iterator[None]:
    with connection.cursor() as cursor:
        cursor.execute("SELECT set_config('lock_timeout', %s, false)", [str(milliseconds)])
    try:
        yield
    finally:
        with suppress(Error), connection.cursor() as cursor:  # the connection may be broken
            cursor.execute("RESET lock_timeout")
