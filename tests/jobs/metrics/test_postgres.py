"""What a role that is no superuser learns about the sessions of other roles."""

from contextlib import closing

import pytest
from django.db import connection

from jobs.lib.database import execute, fetch_value
from jobs.metrics import postgres

pytestmark = pytest.mark.django_db


@pytest.fixture
def role():
    name = f"plain_{connection.settings_dict['NAME']}"[:63]
    execute(f'CREATE ROLE "{name}"')
    return f'"{name}"'


@pytest.fixture
def console():
    """Returns the process ID of another role's session that has a snapshot."""
    with closing(connection.copy()) as other, other.cursor() as cursor:
        cursor.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
        cursor.execute("SELECT pg_backend_pid()")
        yield cursor.fetchone()[0]


def test_a_role_that_cannot_see_other_sessions_still_counts_them(role, console):
    # A transaction reads the sessions once, so those of other tests do not change the counts.
    clients = fetch_value("SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'")
    own_workers = fetch_value("SELECT count(*) FROM pg_stat_activity WHERE backend_type ~ 'parallel worker|walsender'")
    assert postgres.read_server().connections == clients
    execute(f"SET LOCAL ROLE {role}")
    assert clients <= postgres.read_server().connections <= clients + own_workers


def test_with_the_grant_the_session_of_another_role_is_named(role, console):
    execute(f"GRANT pg_read_all_stats TO {role}")
    execute(f"SET LOCAL ROLE {role}")
    horizon = postgres.read_server().horizon
    assert (horizon.pid, horizon.state) == (console, "idle in transaction")
