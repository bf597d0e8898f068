"""Says when decided dead letters and the ledger expire. Only time in which the site ran counts."""

from __future__ import annotations

from datetime import datetime, timedelta

from jobs.conf import settings
from jobs.downtime.running_time import read_downtimes


def removal_time(decided_at: datetime) -> datetime:
    """Returns when a decided dead letter is deleted, if the site stays on."""
    return read_downtimes().after(decided_at, settings.DEAD_LETTER_RETENTION)


def dead_letters_start(now: datetime) -> datetime:
    """Returns the time before which a dead letter must have been decided to be deleted."""
    return _start(now, settings.DEAD_LETTER_RETENTION)


def ledger_start(now: datetime) -> datetime:
    """Returns the time before which the ledger has forgotten which messages were applied."""
    return _start(now, settings.LEDGER_RETENTION)


def _start(now: datetime, retention: timedelta) -> datetime:
    """Returns when a retention period that ends now began, without counting downtimes.

    Downtimes never extend it beyond the message log.
    """
    earliest = now - max(retention, settings.MESSAGE_RETENTION)
    return max(read_downtimes().before(now, retention), earliest)
