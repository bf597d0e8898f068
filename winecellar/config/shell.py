"""Removes the environment variables that another site or project has left in the shell.

The demo and the tests name the variables that they keep, so a new setting needs no entry here.
"""

from __future__ import annotations

import os
from fnmatch import fnmatchcase

# These describe the computer, its terminal and its Python, and name no database, provider or site.
OF_THIS_COMPUTER = (
    *("PATH", "HOME", "USER", "LOGNAME", "TMPDIR", "XDG_*"),
    *("LANG", "LC_*", "LOCALE_ARCHIVE", "TZ", "TZDIR"),
    *("TERM", "TERMINFO*", "COLORTERM", "NO_COLOR", "FORCE_COLOR", "COLUMNS", "LINES"),
    *("PYTHON*", "LD_*", "DYLD_*", "SSL_CERT_*"),
    *("WINECELLAR_DIR", "WINECELLAR_PG_MAJOR", "JOBS_START_METHOD"),
)
OF_POSTGRES = "PG?*"
SESSION_NAME = "PGAPPNAME"  # workers pass their tag to their child processes in it


def keep_only(*patterns: str) -> None:
    """Removes all variables but those of this computer and those that match a pattern, such as PIP_*."""
    kept = (*OF_THIS_COMPUTER, *patterns)
    for name in list(os.environ):
        if not any(fnmatchcase(name, pattern) for pattern in kept):
            del os.environ[name]


def drop_postgres_variables() -> None:
    """Removes the defaults for connections, such as PGPORT, which libpq would add to our own."""
    for name in list(os.environ):
        if fnmatchcase(name, OF_POSTGRES) and name != SESSION_NAME:
            del os.environ[name]


def without_postgres_variables() -> dict[str, str]:
    return {name: value for name, value in os.environ.items() if not fnmatchcase(name, OF_POSTGRES)}
