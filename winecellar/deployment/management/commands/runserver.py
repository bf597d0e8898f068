from typing import Any

from django.contrib.staticfiles.management.commands import runserver
from django.db import connection

from winecellar.config.site_address import default_url
from winecellar.operators.greeting import greet_developer


class Command(runserver.Command):
    """Adds the link that lets a developer into the admin, and says what else has to run."""

    addr: str  # set by `handle`

    def handle(self, *args: Any, **options: Any) -> None:
        connection.ensure_connection()  # in the server's thread, a failure would print a traceback and hang
        connection.close()
        super().handle(*args, **options)

    def on_bind(self, server_port: int) -> None:
        super().on_bind(server_port)
        host = f"[{self.addr}]" if ":" in self.addr else self.addr
        greet_developer(default_url(f"{host}:{server_port}", allowed_hosts=()))
