"""Reads when the site did not run, for every limit that must not pass while nobody can do anything.

Guarantee: a downtime counts from the moment when the site is back, even before a monitor has recorded it.
"""

from __future__ import annotations

from datetime import timedelta

from django.db.models import Q

from jobs.conf import settings
from jobs.downtime import OUTAGE_ALARMS
from jobs.downtime.periods import Downtimes, Period
from jobs.lib.database import fetch_tuples, fetch_value
from jobs.models import Incident

# Programs start at about the same time, so a monitor may find the first work of the others.
STARTING_TIME = timedelta(minutes=2)

# Processes that stop in an orderly way leave no heartbeat, but the monitor leaves its last count of the queue.
LAST_MONITORED = """
SELECT clock_timestamp(),
       greatest((SELECT counted_at FROM jobs_sampler), (SELECT max(beat_at) FROM jobs_process WHERE kind = 'watchman'))
"""
LAST_ACTIVE = """
SELECT greatest(
    (SELECT max((SELECT max(ended_at) FROM jobs_run WHERE job = j.name AND outcome = 'ran' AND ended_at < %(before)s))
     FROM jobs_job j),
    (SELECT max(minute) FROM jobs_minute WHERE received > 0 AND minute < %(before)s),
    (SELECT max(last_true_at) FROM jobs_incident WHERE alarm = ANY(%(outages)s)))
"""


def read_downtimes() -> Downtimes:
    """Returns when the site was off or its database unavailable, within SCHEDULE_RETENTION: 2 or 3 queries."""
    unrecorded = find_unrecorded_downtime()  # first, since a monitor may record it meanwhile
    outages = Incident.objects.filter(alarm__in=OUTAGE_ALARMS).values_list("since", "opened_at")
    recorded = [(since, until) for since, until in outages if until]
    return Downtimes([*recorded, unrecorded] if unrecorded else recorded)


def read_downtimes_of_subscription(name: str) -> Downtimes:
    """Returns the site's downtimes, and the periods in which an alarm said that no worker served the subscription."""
    is_stopped = Q(alarm="no-worker") | Q(alarm__in=["subscription-unserved", "subscription-suspended"], subject=name)
    stops = Incident.objects.filter(is_stopped).values_list("since", "last_true_at")
    return Downtimes([*read_downtimes().periods, *stops])


def find_unrecorded_downtime() -> Period | None:
    """Returns the period until now, if nothing has run for SITE_OFF_AFTER and no incident says so yet."""
    [(now, monitored_at)] = fetch_tuples(LAST_MONITORED)
    if monitored_at is None or now - monitored_at < settings.SITE_OFF_AFTER:
        return None
    active_at = fetch_value(LAST_ACTIVE, {"before": now - STARTING_TIME, "outages": list(OUTAGE_ALARMS)})
    off_since = max(monitored_at, active_at or monitored_at)
    return (off_since, now) if now - off_since >= settings.SITE_OFF_AFTER else None
