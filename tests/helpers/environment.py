"""Sets the environment of the tests before anything reads it: a pytest plugin that loads first (see pyproject.toml).

Like the demo, the tests drop the shell's variables except those that they name. They have their own Postgres server,
so that they do not disturb a running demo. It is started here unless DATABASE_URL names another one.
"""

import os
import sys

import psycopg

from tests.helpers import server
from winecellar import embedded_postgres
from winecellar.config import shell
from winecellar.config.published_key import PUBLISHED_KEY

OF_THE_TESTS = (
    *("SUITE", "ONLY", "JOBS", "PG", "DJANGO", "SEED", "MINUTES", "SOAK*"),
    *("BROWSER_TESTS", "FUZZ_SEED", "MODEL_EXAMPLES"),
    *("PYTEST_*", "PY_COLORS", "HYPOTHESIS_*", "COVERAGE_*", "PLAYWRIGHT_*", "CI"),
)
PROXIES = ("http_proxy", "https_proxy", "no_proxy", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY")
FOR_INSTALLING = ("PIP_*", "UV_*", "PYENV_*", "*_CA_BUNDLE", "GIT_SSL_*", *PROXIES)
OF_ANOTHER_SERVER = ("DATABASE_URL", shell.OF_POSTGRES)


def set_variables() -> None:
    if os.environ.get("DATABASE_URL"):
        shell.keep_only(*OF_THE_TESTS, *FOR_INSTALLING, *OF_ANOTHER_SERVER)
        os.environ["DATABASE_URL"] = server.url("postgres")  # the database that it named may be a site's
    else:
        shell.keep_only(*OF_THE_TESTS, *FOR_INSTALLING)
    if any(name in os.environ for name in PROXIES):
        exempt = os.environ.get("no_proxy") or os.environ.get("NO_PROXY", "")
        os.environ["no_proxy"] = f"localhost,127.0.0.1,{exempt}"
    os.environ.update(
        EMAIL_URL="memorymail://",
        LOG_LEVEL="WARNING",
        NIGHTLY_BACKUP="false",
        SECRET_KEY=PUBLISHED_KEY,  # which encrypted and signed the data of the releases
        STAFF_NEED_SECOND_FACTOR="true",  # as on a site that others can reach
        WINECELLAR_PG_NAME="postgres-test",
        WORKER_LISTEN="false",
    )


set_variables()

# jsonschema imports it for a format that our schemas do not use, which takes five seconds.
sys.modules["rfc3987_syntax"] = None  # type: ignore[assignment]


# Saves a millisecond for each of some hundred thousand commits, and a tenth of the server's processor time, since each
# test process has a database for autovacuum to look at. Tests that cut the power use other servers.
SERVER_SETTINGS = {"fsync": "off", "wal_compression": "off", "autovacuum_naptime": "60s"}
# Otherwise a checkpoint of one test process removes the log that the replica of another still needs.
SERVER_SETTINGS["wal_keep_size"] = "2GB"


def set_up_server() -> None:
    with psycopg.connect(embedded_postgres.default().url("postgres"), autocommit=True) as session:
        for name, value in SERVER_SETTINGS.items():
            session.execute(f"ALTER SYSTEM SET {name} = '{value}'")
        session.execute("SELECT pg_reload_conf()")


started = embedded_postgres.start_unless_external()
if started:
    set_up_server()
