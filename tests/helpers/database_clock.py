"""Hides Postgres's clocks behind ones that a test can move.

A session sees them if it has SEARCH_PATH. They are ahead by the interval in its setting `test.clock_ahead`.
"""

from datetime import datetime
from typing import Any

CLOCKS = {"clock_timestamp": "VOLATILE", "statement_timestamp": "STABLE", "now": "STABLE"}
SEARCH_PATH = "public, test_clock, pg_catalog"
CREATE_CLOCK = """
CREATE FUNCTION test_clock.{name}() RETURNS timestamptz LANGUAGE sql {volatility}
RETURN pg_catalog.{name}() + coalesce(nullif(current_setting('test.clock_ahead', true), ''), '0')::interval
"""
CLOCK_DEFAULTS = """
SELECT format('ALTER TABLE ONLY %%s ALTER %%I SET DEFAULT %%s', adrelid::regclass, attname, pg_get_expr(adbin, adrelid))
FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)
WHERE pg_get_expr(adbin, adrelid) = ANY (%s)
"""
MOVE = "SELECT set_config('test.clock_ahead', (%s::timestamptz - pg_catalog.clock_timestamp())::text, false)"


def install(session: Any) -> None:
    """Gives the movable clocks to this session, and to the defaults of columns."""
    set_defaults = _write_defaults(session)
    session.execute("CREATE SCHEMA test_clock")
    session.execute("GRANT USAGE ON SCHEMA test_clock TO PUBLIC")  # or the site's roles would see the real clocks
    for name, volatility in CLOCKS.items():
        session.execute(CREATE_CLOCK.format(name=name, volatility=volatility))
    session.execute(f"SET search_path = {SEARCH_PATH}; {set_defaults}")


def remove(session: Any) -> None:
    session.execute(f"SET search_path = {SEARCH_PATH}")
    set_defaults = _write_defaults(session)
    session.execute(f"RESET search_path; {set_defaults}")
    session.execute("DROP SCHEMA test_clock CASCADE")


def move(session: Any, to: datetime) -> None:
    """Lets the clocks of this session run on from that time. A rollback moves them back."""
    session.execute(MOVE, [to])


def _write_defaults(session: Any) -> str:
    """Returns SQL that sets each default with a clock again, which binds it to the clock on the search path."""
    rows = session.execute(CLOCK_DEFAULTS, [[f"{name}()" for name in CLOCKS]]).fetchall()
    return "; ".join(statement for (statement,) in rows)
