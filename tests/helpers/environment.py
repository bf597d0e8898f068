"""Sets the environment of the tests before anything reads it: a pytest plugin that loads first (see pyproject.toml).

The tests have their own Postgres server, so that they do not disturb a running demo. It is started here unless
DATABASE_URL names another one.
"""

import os
import sys

os.environ.setdefault("WINECELLAR_PG_NAME", "postgres-test")
os.environ.setdefault("WORKER_LISTEN", "false")
os.environ.setdefault("NIGHTLY_BACKUP", "false")
os.environ.setdefault("LOG_LEVEL", "WARNING")
os.environ.setdefault("STAFF_NEED_SECOND_FACTOR", "true")  # as on a site that others can reach
os.environ.setdefault("EMAIL_URL", "memorymail://")

import psycopg

from winecellar import embedded_postgres
from winecellar.config.published_key import PUBLISHED_KEY

os.environ.setdefault("SECRET_KEY", PUBLISHED_KEY)  # which encrypted and signed the data of the releases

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
