"""Compares the price history with the message log, and rebuilds it from that."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass

from jobs.lib.database import execute, fetch_tuples, joining_whole_tables
from jobs.queue.message_log import applied_messages
from pricing.events import SPECIAL_TERMS
from pricing.history import moved_prices
from pricing.history.price_history import (
    AVAILABILITY_COLUMNS,
    AVAILABILITY_FROM_BODIES,
    PRICE_BODIES,
    PRICE_COLUMNS,
    PRICES,
    RULES,
)
from pricing.models import MovedPrice

CONSUMER = moved_prices.CONSUMER
WINES_PER_TRANSACTION = 1_000
PRICES_FROM_BODIES = f"WITH body AS ({PRICE_BODIES}) {PRICES} AND occurred_at ~ %(time)s"


# Row by row, as one JSON array holds at most 256 MB. A correction may have changed an event's wine and terms.
LOGGED_BODIES = f"""
(SELECT CASE WHEN moved.wine_id IS NULL THEN body
             WHEN moved.terms = '' THEN body || jsonb_build_object('wine_id', moved.wine_id)
             ELSE body || jsonb_build_object(
                 'wine_id', moved.wine_id, 'terms', moved.terms, 'type', body ->> 'type' || '{SPECIAL_TERMS}') END
 AS content FROM applied LEFT JOIN pricing_movedprice moved USING (event_id)
 WHERE NOT EXISTS (SELECT FROM pricing_removedprice WHERE event_id = applied.event_id) {{condition}}
 ORDER BY id) logged,
jsonb_to_record(content)
"""  # noqa: S608  (constants)


@dataclass(frozen=True)
class Projection:
    """A table, its columns, and the SELECT that derives its rows from message bodies."""

    table: str
    columns: str
    from_bodies: str

    def select(self, condition: str = "") -> str:
        """Derives the rows from the temporary table `applied` instead of a parameter."""
        return self.from_bodies.replace(
            "jsonb_to_recordset(%(bodies)s::jsonb)", LOGGED_BODIES.format(condition=condition)
        )


PROJECTIONS = (
    Projection("pricing_pricehistory", PRICE_COLUMNS, PRICES_FROM_BODIES),
    Projection("pricing_availability", AVAILABILITY_COLUMNS, AVAILABILITY_FROM_BODIES),
)
DELETE = """
DELETE FROM {table}
WHERE wine_id = ANY(%(keys)s::text[] || ARRAY(
        SELECT DISTINCT wine_id::text FROM pricing_movedprice WHERE logged_wine_id = ANY(%(keys)s)))
  AND event_id IN (SELECT event_id FROM applied WHERE key = ANY(%(keys)s))
"""
COMPARE = """
WITH derived ({columns}) AS ({select}),
stored AS (SELECT {columns} FROM {table} WHERE wine_id IN (
    SELECT key FROM applied UNION SELECT wine_id FROM pricing_movedprice JOIN applied USING (event_id))),
log AS (SELECT event_id FROM applied)
SELECT (SELECT count(*) FROM derived),
       (SELECT count(*) FROM derived d WHERE NOT EXISTS (SELECT FROM stored s WHERE s.event_id = d.event_id)),
       (SELECT count(*) FROM stored s JOIN derived d USING (event_id)
         WHERE ({stored_row}) IS DISTINCT FROM ({derived_row})),
       (SELECT count(*) - count(DISTINCT event_id) FROM stored WHERE event_id IN (SELECT event_id FROM log))
         + (SELECT count(*) FROM stored WHERE event_id IN (SELECT event_id FROM log)
              AND NOT EXISTS (SELECT FROM derived d WHERE d.event_id = stored.event_id)),
       (SELECT count(*) FROM stored WHERE NOT EXISTS (SELECT FROM log WHERE log.event_id = stored.event_id))
"""


@dataclass(frozen=True)
class HistoryDifference:
    """Counts the rows in which the history differs from the message log.

    A rebuild adds the `missing`, replaces the `wrong` and deletes the `surplus` rows. Rows `outside` belong to events
    that the log does not hold, because they are older or were applied just now; they stay.
    """

    derived: int
    missing: int
    wrong: int
    surplus: int
    outside: int

    @property
    def any(self) -> bool:
        return bool(self.missing or self.wrong or self.surplus)


@contextmanager
def compare_with_log(*, wines: Sequence[str] | None) -> Iterator[HistoryDifference]:
    """Compares the history of some or all wines with the log. Call `rebuild` within this block to use the same log.

    Workers can append meanwhile: only events that had been applied at the start are compared and rebuilt.
    """
    if wines is not None:  # some of their events may be logged under other wines
        moved = MovedPrice.objects.filter(wine_id__in=wines).values_list("logged_wine_id", flat=True)
        wines = sorted({*wines, *moved.distinct()})
    with applied_messages(CONSUMER, wines):
        counts = []
        for each in PROJECTIONS:
            stored, derived = (", ".join(f"{row}.{name}" for name in each.columns.split(", ")) for row in "sd")
            statement = COMPARE.format(
                table=each.table, columns=each.columns, select=each.select(), stored_row=stored, derived_row=derived
            )
            with joining_whole_tables():
                counts += fetch_tuples(statement, RULES)
        yield HistoryDifference(*map(sum, zip(*counts, strict=True)))


def rebuild(*, progress: Callable[[int, int], None]) -> None:
    """Replaces the rows of the log's events. `progress` receives the number of wines done, and of all."""
    wine_ids = [wine_id for (wine_id,) in fetch_tuples("SELECT DISTINCT key FROM applied ORDER BY key")]
    for start in range(0, len(wine_ids), WINES_PER_TRANSACTION):
        batch = wine_ids[start : start + WINES_PER_TRANSACTION]
        with joining_whole_tables():
            moved_prices.lock()
            for each in PROJECTIONS:
                execute(DELETE.format(table=each.table), {"keys": batch})
                insert = f"INSERT INTO {each.table} ({each.columns}) "
                execute(insert + each.select("AND key = ANY(%(keys)s)"), {"keys": batch, **RULES})
        progress(start + len(batch), len(wine_ids))
