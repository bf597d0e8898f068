"""Lists every alarm of the queue: its title, severity and runbook, how long it waits, and which alarms explain it.

The health checks, the incidents' grouping and docs/monitoring/alerts.yml follow this list. The product adds its own
alarms with its health checks. Pure; imports no Django.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from typing import Any

from jobs.downtime import DATABASE_UNAVAILABLE, SITE_WAS_OFF


class Severity(StrEnum):
    WARN = "warn"
    PAGE = "page"


@dataclass(frozen=True)
class Condition:
    """Something that is wrong now. There is one incident per alarm and subject at a time.

    title       by default the alarm's
    details     the visible effects, one per line, for example how many messages wait
    depends_on  subjects of other incidents that can explain this one, such as a provider
    since       when it began; by default when it was first seen
    """

    alarm: str
    subject: str
    severity: Severity
    summary: str
    title: str = ""
    details: str = ""
    depends_on: frozenset[str] = frozenset()
    since: datetime | None = None


@dataclass(frozen=True)
class Alarm:
    """A kind of problem.

    title        what people read first, also as the subject of the email. “{subject}” is replaced
    runbook      a page in jobs/runbooks/ or settings.RUNBOOKS, and its section: `scheduler-dead#the-monitor`
    opens_after  the setting that says how long the condition must hold
    symptom_of   the alarms that explain this one if they are about the same subject, or one that it depends on. While
                 such an incident is open, this one is listed there and notifies nobody
    continues    the earlier stage of the same problem. This one replaces it, and needs its own acknowledgement
    """

    title: str
    severity: Severity
    runbook: str
    opens_after: str = ""
    symptom_of: tuple[str, ...] = ()
    continues: str = ""


@dataclass(frozen=True)
class HealthCheck:
    """Finds the conditions of some alarms.

    `alarms`: the alarms by name; names alone are enough if `runbook` is given. `look`: returns what is wrong at a time.
    `page`: returns the address of the page that shows a subject. `remedy`: returns the label and the address of a page
    that operators should open before the runbook. `can_wait`: its warnings may come five minutes later, so the monitor
    runs it only that often while all is well.
    """

    alarms: Mapping[str, Alarm] | tuple[str, ...]
    look: Callable[[datetime], Iterable[Condition]]
    runbook: str = ""
    page: Callable[[str], str] | None = None
    remedy: Callable[[str], tuple[str, str]] | None = None
    can_wait: bool = False


WARN, PAGE = Severity.WARN, Severity.PAGE
# Subjects that others depend on.
DATABASE, SCHEDULER, WORKER = "database", "scheduler", "worker"
# The title of DATABASE_UNAVAILABLE if the cause is a full disk, and the runbook for it if the project has one.
FULL_DISK_TITLE, FULL_DISK_RUNBOOK = "The database's disk is full", "disk#the-disk-is-full"

PROCESS_ALARMS = {
    SITE_WAS_OFF: Alarm("The site was off", WARN, "site-was-off"),
    "no-worker": Alarm("No worker is running", PAGE, "no-worker", opens_after="WORKER_MISSING_AFTER"),
    "scheduler-silent": Alarm(
        "No scheduler is running", PAGE, "scheduler-dead#the-scheduler", opens_after="PROCESS_SILENT_AFTER"
    ),
    "watchman-silent": Alarm(
        "No monitor is running", PAGE, "scheduler-dead#the-monitor", opens_after="PROCESS_SILENT_AFTER"
    ),
}
# Raised by the monitor for its own health checks.
CHECK_ALARMS = {
    "check-failing": Alarm(
        "The monitor cannot check everything", WARN, "scheduler-dead#a-check-fails", opens_after="ALARM_OPENS_AFTER"
    ),
}
BREAKER_ALARMS = {
    "provider-away": Alarm(
        "The {subject} provider is unavailable", PAGE, "provider-brownout", opens_after="ALERT_PROMISE"
    ),
}
_QUEUE_CAUSES = ("no-worker", "subscription-unserved", "provider-away")
_WAIT_CAUSES = (*_QUEUE_CAUSES, "type-unknown", "connection-refused", "out-of-space")
_PARTITION_CAUSES = ("partition-hot", "message-cycling")
QUEUE_ALARMS = {
    "subscription-unserved": Alarm(
        "No worker handles {subject}",
        PAGE,
        "no-worker#some-subscriptions",
        opens_after="WORKER_MISSING_AFTER",
        symptom_of=("no-worker",),
    ),
    "queue-late": Alarm("{subject} is late", PAGE, "queue-behind", symptom_of=_QUEUE_CAUSES, continues="queue-behind"),
    "type-unknown": Alarm(
        "The workers of {subject} run an older version", WARN, "deploy#type-unknown-without-a-deployment"
    ),
    "connection-refused": Alarm(
        "The database refuses connections for {subject}", WARN, "postgres-failover#out-of-connections"
    ),
    "out-of-space": Alarm("The database has no space for {subject}", WARN, "postgres-failover#out-of-space"),
    # These two hold only together with `queue-behind`. As its symptoms, they would never notify anybody.
    "partition-hot": Alarm("A partition is hot: {subject}", WARN, "hot-partition", symptom_of=_WAIT_CAUSES),
    "message-cycling": Alarm("A message keeps failing: {subject}", WARN, "poison-message", symptom_of=_WAIT_CAUSES),
    "queue-behind": Alarm("{subject} is behind", WARN, "queue-behind", symptom_of=(*_WAIT_CAUSES, *_PARTITION_CAUSES)),
    "queue-growing": Alarm(
        "{subject} will not catch up in time",
        WARN,
        "queue-behind",
        opens_after="ALARM_OPENS_AFTER",
        symptom_of=(*_QUEUE_CAUSES, *_PARTITION_CAUSES, "queue-late", "queue-behind"),
    ),
    "arrivals-stopped": Alarm("No messages are arriving for {subject}", WARN, "queue-behind#3-nothing-arrives"),
    "subscription-suspended": Alarm(
        "{subject} is still paused", WARN, "queue-behind", symptom_of=("queue-late", "queue-behind")
    ),
    "type-unsubscribed": Alarm("No subscription receives {subject}", WARN, "new-subscription"),
}
ROUTE_ALARMS = {
    # It waits, because a deployment runs `migrate` and restarts the monitor at different moments.
    "route-not-migrated": Alarm(
        "{subject} is missing messages", WARN, "new-subscription", opens_after="ALARM_OPENS_AFTER"
    ),
}
DEAD_LETTER_ALARMS = {
    "dead-letters-overdue": Alarm("Dead letters from {subject} are overdue", PAGE, "dead-letters"),
    "dead-letters-undecided": Alarm(
        "Dead letters from {subject} still need a decision",
        PAGE,
        "dead-letters",
        symptom_of=("dead-letters-overdue",),
        continues="dead-letters-waiting",
    ),
    "dead-letters-waiting": Alarm("Dead letters from {subject} need a decision", WARN, "dead-letters"),
}
JOB_ALARMS = {
    "slot-unnoticed": Alarm(
        "The job {subject} was not started", PAGE, "scheduler-dead#the-scheduler", symptom_of=("scheduler-silent",)
    ),
    "job-stuck": Alarm("The job {subject} is stuck", PAGE, "nightly-job-late", symptom_of=("scheduler-silent",)),
    "job-overdue": Alarm(
        "The job {subject} is overdue",
        PAGE,
        "nightly-job-late",
        symptom_of=("scheduler-silent", "slot-unnoticed", "job-stuck"),
    ),
    "job-failed": Alarm(
        "The job {subject} failed", WARN, "nightly-job-late", symptom_of=("scheduler-silent", "job-overdue")
    ),
    "job-slow": Alarm("The job {subject} is slow", WARN, "nightly-job-late", symptom_of=("job-stuck", "job-overdue")),
}
CLOCK_WAS_AHEAD = "clock-was-ahead"
CLOCK_ALARMS = {
    # It waits, because a computer may fall asleep between reading the time and reading the jobs.
    CLOCK_WAS_AHEAD: Alarm(
        "The clock was set back, and scheduled jobs have stopped",
        PAGE,
        "clock-was-ahead",
        opens_after="ALARM_OPENS_AFTER",
    ),
}
DATABASE_ALARMS = {
    DATABASE_UNAVAILABLE: Alarm("The database is unavailable", PAGE, "postgres-failover"),
    "connections-short": Alarm(
        "The database is running out of connections",
        WARN,
        "postgres-failover#out-of-connections",
        opens_after="ALARM_OPENS_AFTER",
    ),
    "horizon-held": Alarm("An old snapshot blocks VACUUM", WARN, "xmin-horizon"),
    "dead-rows": Alarm("VACUUM cannot keep up with {subject}", WARN, "xmin-horizon", symptom_of=("horizon-held",)),
    "notify-queue-filling": Alarm("The notification queue is filling up", WARN, "xmin-horizon"),
}
# Causes come before their symptoms.
ALARMS = (
    DATABASE_ALARMS
    | PROCESS_ALARMS
    | CHECK_ALARMS
    | BREAKER_ALARMS
    | QUEUE_ALARMS
    | ROUTE_ALARMS
    | DEAD_LETTER_ALARMS
    | CLOCK_ALARMS
    | JOB_ALARMS
)


def condition(alarm: str, subject: str, summary: str, **more: Any) -> Condition:
    """Returns a condition with the title and the severity of its alarm. `more`: other fields of the condition."""
    found = ALARMS[alarm]
    title = found.title.format(subject=subject)
    return Condition(alarm, subject, found.severity, summary, **{"title": title, **more})
