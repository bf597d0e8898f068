"""Matches searches with the prices that 0.4.0 had matched only with the alerts for wines when it was stopped."""

from alerts.matching.searches import match_wines
from jobs.lib.database import fetch_tuples
from jobs.messages import new_event_id
from jobs.queue.message_log import find_messages
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run

TAKE_EVENTS = """
DELETE FROM alerts_unsearchedevent WHERE id IN (SELECT id FROM alerts_unsearchedevent ORDER BY id LIMIT 500)
RETURNING event_id
"""


def match_all(run: Run) -> None:
    Chunks(run).repeat(_match_chunk, of="events matched")


def _match_chunk() -> int:
    """Gives each event a new ID, since its own has the decisions of the alerts for wines."""
    event_ids = {event_id for (event_id,) in fetch_tuples(TAKE_EVENTS)}
    match_wines([message._replace(event_id=new_event_id()) for message in find_messages(event_ids)])
    return len(event_ids)
