from typing import Any

from django.core.management.commands import dbshell
from django.db import connections


class Command(dbshell.Command):
    """Passes on a host or port from the query of DATABASE_URL, such as the embedded server's socket."""

    def handle(self, *args: Any, **options: Any) -> None:
        database = connections[options["database"]].settings_dict
        for name in ("HOST", "PORT"):  # Django connects with these options, but does not give them to psql
            database[name] = database[name] or database["OPTIONS"].get(name.lower(), "")
        super().handle(*args, **options)
