"""Defines the WSGI application: `gunicorn winecellar.wsgi`."""

import os
import sys
from collections.abc import Callable, Iterable
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.core.wsgi import get_wsgi_application
from django.utils.http import parse_header_parameters

from jobs.lib.garbage_collection import freeze_loaded_objects
from winecellar import embedded_postgres
from winecellar.config import settings_file

CANNOT_START = 4  # gunicorn stops when a worker exits with it, and otherwise tries again

try:
    settings_file.load()  # it may name the settings module
    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "winecellar.settings")
    django = get_wsgi_application()
    embedded_postgres.start_unless_external()
except (ImproperlyConfigured, embedded_postgres.NotInstalledError) as error:
    sys.stderr.write(f"{error}\n")
    sys.exit(CANNOT_START)
freeze_loaded_objects()


def application(environ: dict[str, Any], start_response: Callable[..., Any]) -> Iterable[bytes]:
    """Answers 400 to an invalid Content-Type, which Django reads before any middleware and fails on."""
    try:
        parse_header_parameters(environ.get("CONTENT_TYPE", ""))
    except ValueError:
        body = b"400: the Content-Type cannot be read.\n"
        start_response("400 Bad Request", [("Content-Type", "text/plain"), ("Content-Length", str(len(body)))])
        return [body]
    return django(environ, start_response)
