"""Notices that everything was switched off or suspended, and opens the one incident that explains what is late."""

from __future__ import annotations

from jobs.downtime.running_time import find_unrecorded_downtime
from jobs.incidents import rules, store


def notice_downtime() -> None:
    """Opens the incident `site-was-off` if nothing has run for SITE_OFF_AFTER.

    Call it in a transaction, before a monitor records its heartbeat or counts the queue.
    """
    if find_unrecorded_downtime() is None:
        return
    store.wait_for_evaluation()  # another process may have noticed it just now
    if period := find_unrecorded_downtime():
        off_since, now = period
        store.add_downtime(rules.describe_downtime(off_since, now), now=now)
