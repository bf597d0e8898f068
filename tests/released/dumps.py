"""Restores the databases of the releases."""

import re
import subprocess
from functools import cache

from tests.released import HERE
from winecellar.embedded_postgres import Cluster


def restore(release: str, url: str) -> None:
    """Restores it with the newest pg_restore there is, past the settings that an older server does not know."""
    script = _read_script(release).replace("SET transaction_timeout = 0;\n", "")
    command = [Cluster(major=18).bin / "psql", "--quiet", "--output=/dev/null", "--set=ON_ERROR_STOP=1", url]
    subprocess.run(command, check=True, input=f"SET synchronous_commit = off;\n{script}", text=True)


@cache
def list_migrations(release: str) -> set[tuple[str, str]]:
    """Returns the app and name of each migration that the release has applied."""
    rows = _read_script(release, "--data-only", "--table=django_migrations")
    return set(re.findall(r"(?m)^\d+\t(\w+)\t(\w+)\t", rows))


def _read_script(release: str, *options: str) -> str:
    dump = HERE / release / "database.dump"
    command = [Cluster(major=18).bin / "pg_restore", "--no-owner", "--no-privileges", *options, "--file=-", dump]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout
