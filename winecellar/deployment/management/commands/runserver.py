import sys
from typing import Any

from django.conf import settings
from django.contrib.staticfiles.management.commands import runserver
from django.core.signals import got_request_exception
from django.db import connection

from winecellar.config.site_address import default_url
from winecellar.operators.greeting import greet_developer

DJANGO_TEMPLATES = "django.template.backends.django.DjangoTemplates"


class Command(runserver.Command):
    """Adds the link that lets a developer into the admin, and says what else has to run.

    DEBUG stays off, since its pages show passwords. The command turns on the two parts that work on pages needs.
    """

    addr: str  # set by `handle`

    def handle(self, *args: Any, **options: Any) -> None:
        connection.ensure_connection()  # in the server's thread, a failure would print a traceback and hang
        connection.close()
        _serve_current_static_files()
        _locate_template_errors()
        super().handle(*args, **options)

    def on_bind(self, server_port: int) -> None:
        super().on_bind(server_port)
        host = f"[{self.addr}]" if ":" in self.addr else self.addr
        greet_developer(default_url(f"{host}:{server_port}", allowed_hosts=()))


def _serve_current_static_files() -> None:
    """Makes WhiteNoise look at a file for each request, and browsers ask for it each time."""
    settings.WHITENOISE_AUTOREFRESH = True  # type: ignore[misc]
    settings.WHITENOISE_MAX_AGE = 0  # type: ignore[misc]


def _locate_template_errors() -> None:
    """Ends the traceback of an error in a template with its file and line. Call it before any template is loaded."""
    backends: list[dict[str, Any]] = settings.TEMPLATES
    for backend in backends:
        if backend["BACKEND"] == DJANGO_TEMPLATES:
            backend.setdefault("OPTIONS", {})["debug"] = True  # gives exceptions their `template_debug`
    got_request_exception.connect(_note_template_line)


def _note_template_line(**_: Any) -> None:
    error = sys.exception()
    place = getattr(error, "template_debug", None)
    if error is not None and place:
        error.add_note(f'In the template "{place["name"]}", line {place["line"]}')
