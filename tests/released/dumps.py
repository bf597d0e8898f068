"""Restores the databases of the releases."""

import subprocess

from tests.released import HERE
from winecellar.embedded_postgres import Cluster


def restore(release: str, url: str) -> None:
    """Restores it with the newest pg_restore there is, past the settings that an older server does not know."""
    dump = HERE / release / "database.dump"
    command = [Cluster(major=18).bin / "pg_restore", "--no-owner", "--no-privileges", "--file=-", dump]
    script = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    script = script.replace("SET transaction_timeout = 0;\n", "")
    command = [Cluster(major=18).bin / "psql", "--quiet", "--output=/dev/null", "--set=ON_ERROR_STOP=1", url]
    subprocess.run(command, check=True, input=script, text=True)
