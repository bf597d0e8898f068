"""Runs every health check and records incidents: continuously in `manage.py run_watchman`, and in a scheduled job.

The monitor runs apart from what it checks, so it can report a dead scheduler. The scheduled job reports a dead monitor,
and an outside monitor notices when both are dead, or when an urgent incident has reached nobody.

Guarantee: a check that fails hides no other check's alarms, and its own incidents stay as they were. If the database is
unavailable, the monitor reports that without it.
"""

from __future__ import annotations

import time
from collections.abc import Iterable
from dataclasses import replace
from datetime import UTC, datetime

from django.db import Error
from django.db.models import Max, Min, Sum

from jobs.conf import settings
from jobs.dead_letters.redrive import resume_abandoned
from jobs.dead_letters.store import counting
from jobs.downtime.running_time import read_downtimes
from jobs.hooks import database_disk_is_full, load_dead_letter_hooks
from jobs.incidents import notifications, rules, selectors
from jobs.incidents import store as incidents_store
from jobs.incidents.alarms import (
    ALARMS,
    BREAKER_ALARMS,
    CHECK_ALARMS,
    CLOCK_ALARMS,
    DATABASE_ALARMS,
    DEAD_LETTER_ALARMS,
    JOB_ALARMS,
    PROCESS_ALARMS,
    QUEUE_ALARMS,
    ROUTE_ALARMS,
    Condition,
    HealthCheck,
    condition,
)
from jobs.incidents.downtime import notice_downtime
from jobs.incidents.due_checks import DueChecks
from jobs.incidents.idle_breakers import list_providers, probe_idle_breakers
from jobs.incidents.job_facts import read_job_facts
from jobs.incidents.runbooks import all_alarms, product_checks
from jobs.incidents.snapshot import QueueSnapshot, read_queue_metrics
from jobs.lib import database, healthchecks_ping
from jobs.lib.database import (
    connection_is_lost,
    disk_is_full,
    finishes_in_time,
    is_unavailable,
    ran_out_of_time,
    sqlstate,
    time_limited,
)
from jobs.lib.database.errors import DISK_FULL
from jobs.lib.logs import Logger
from jobs.lib.plurals import count_of
from jobs.lib.time_format import span
from jobs.metrics import postgres, queue_sampler
from jobs.metrics.history import ARRIVAL_SLOT
from jobs.models import Breaker, PartitionCount, Process, Subscription
from jobs.processes import registry
from jobs.queue import declared, settle
from jobs.scheduler.job import load_schedule

log = Logger(__name__)
NAME = "watchman"
PING_PROBLEM = "ping_problem"  # in the facts of a monitor that has pinged; empty if its last ping was accepted


class StaleCountError(Exception):
    """The queue's metrics are too old to evaluate."""


class DatabaseOutage:
    """Reports that the database is unavailable. No incident can be saved meanwhile, so it is added afterwards."""

    def __init__(self) -> None:
        self._since: datetime | None = None
        self._reported: Condition | None = None
        self._next_try_at = 0.0
        self._saw_full_disk = False

    def report(self, error: Error) -> None:
        """Notifies people once the database has been unavailable for long enough."""
        if not is_unavailable(error) or ran_out_of_time(error):
            return
        now = datetime.now(UTC)
        self._since = self._since or now
        self._saw_full_disk = self._saw_full_disk or disk_is_full(error)  # later, the server may only refuse to connect
        is_due = now - self._since >= settings.DATABASE_OUTAGE_AFTER and time.monotonic() >= self._next_try_at
        if self._reported is None and is_due:
            self._next_try_at = time.monotonic() + notifications.CLAIM_SECONDS
            code = DISK_FULL if self._disk_is_full() else sqlstate(error)
            found = rules.describe_outage(code, str(error), since=self._since)
            if notifications.send_without_database(incidents_store.build_incident(found, now)):
                self._reported = found

    def _disk_is_full(self) -> bool:
        return self._saw_full_disk or database_disk_is_full()

    def save(self, now: datetime) -> None:
        """Adds the incident if people were notified.

        Call it before any other check, since it explains what those find.
        """
        if self._reported:
            incidents_store.add_outage(self._reported, now=now)

    def end(self) -> None:
        self._since = self._reported = None
        self._saw_full_disk = False


class Monitor:
    """One monitor process. Any number may run; one at a time evaluates."""

    def __init__(self, *, owner: str) -> None:
        self._owner = owner
        self._next_ping_at = 0.0
        self._facts: dict[str, str] = {}
        self._outage = DatabaseOutage()
        self._due_checks = DueChecks()

    def run_once(self) -> float:
        """Runs a step at the database's time. Returns the seconds until the next one."""
        try:
            now = database.now()
            self._outage.save(now)
            wait = self.step(now)
        except Error as error:
            self._outage.report(error)
            raise
        self._outage.end()
        return wait

    def step(self, now: datetime) -> float:
        """Counts the queue and evaluates once at the database's time `now`. Returns the seconds until the next step."""
        finishes_in_time("monitor's heartbeat", self._record_heartbeat, limit=settings.MONITORING_TIME_LIMIT)
        queue_sampler.sample_queue()
        probe_idle_breakers()
        finishes_in_time("resume redrives", resume_abandoned, limit=settings.MONITORING_TIME_LIMIT)
        succeeded = evaluate(now, self._due_checks)
        notifications.send_pending(now)
        if succeeded:
            self._ping()
        return settings.MONITOR_INTERVAL.total_seconds()

    def _record_heartbeat(self) -> None:
        notice_downtime()  # from the last heartbeat
        registry.record_heartbeat(NAME, self._owner, self._facts)

    def _ping(self) -> None:
        """Reports to the outside monitor that the site is alive, unless an urgent incident has reached nobody.

        Such an incident or a failed step only leaves the ping out. `/fail` would skip the grace time, and make an alarm
        of each restart of the database or the mail server.
        """
        if not settings.MONITOR_PING_URL or time.monotonic() < self._next_ping_at:
            return
        self._next_ping_at = time.monotonic() + settings.MONITOR_PING_INTERVAL.total_seconds()

        with time_limited(settings.MONITORING_TIME_LIMIT):
            unheard = selectors.list_unheard()
        if unheard:
            log.warning("monitor.ping_withheld", incidents=[incident.pk for incident in unheard])
            return

        self._facts[PING_PROBLEM] = healthchecks_ping.ping(healthchecks_ping.MONITOR_SLUG)

    def close(self) -> None:
        registry.unregister_process(NAME, self._owner)
        log.info("monitor.stopped")


def evaluate(now: datetime, due_checks: DueChecks | None = None) -> bool:
    """Runs the checks at the database's time `now` and updates the incidents. Returns whether every check succeeded.

    Without `due_checks`, all are due.
    """
    due_checks = due_checks or DueChecks()
    conditions, checked = run_health_checks(now, due_checks.select(health_checks(), now))
    due_checks.note_results(conditions, checked, now)
    opens_after = {name: getattr(settings, a.opens_after) for name, a in all_alarms().items() if a.opens_after}
    is_recorded = finishes_in_time(
        "record incidents",
        lambda: incidents_store.record(
            conditions, checked=checked, now=now, opens_after=opens_after, closes_after=settings.INCIDENT_CLOSES_AFTER
        ),
        limit=settings.MONITORING_TIME_LIMIT,
    )
    return is_recorded and not any(found.alarm in CHECK_ALARMS for found in conditions)


def has_lasted(found: Condition, now: datetime) -> bool:
    """Returns False if a condition is known to be so young that its incident does not open yet."""
    opens_after = ALARMS[found.alarm].opens_after if found.alarm in ALARMS else ""
    return found.since is None or not opens_after or now - found.since >= getattr(settings, opens_after)


def run_health_checks(now: datetime, checks: list[HealthCheck] | None = None) -> tuple[list[Condition], list[str]]:
    """Returns what is wrong at the database's time `now`, and the alarms whose check succeeded."""
    conditions: list[Condition] = []
    checked = list(CHECK_ALARMS)
    for check in health_checks() if checks is None else checks:
        try:
            with time_limited(settings.MONITORING_TIME_LIMIT):
                found = list(check.look(now))
        except Exception as error:
            if connection_is_lost(error):
                raise  # without a database nothing can be checked; the process's loop waits for it
            log.exception("health_check.failed", alarms=list(check.alarms))
            subject = next(iter(check.alarms))
            summary = f"{type(error).__name__}: {error}".strip().partition("\n")[0]
            conditions.append(
                condition("check-failing", subject, f"The check of {', '.join(check.alarms)} fails. {summary}")
            )
        else:
            conditions += found
            checked += check.alarms
    return conditions, checked


def health_checks() -> list[HealthCheck]:
    return [
        HealthCheck(JOB_ALARMS | CLOCK_ALARMS, _check_jobs),
        HealthCheck(PROCESS_ALARMS, _check_processes),
        HealthCheck(DEAD_LETTER_ALARMS, _check_dead_letters),
        HealthCheck(BREAKER_ALARMS, _check_providers),
        HealthCheck(QUEUE_ALARMS, lambda now: check_queue_metrics(read_queue_metrics(now))),
        HealthCheck(ROUTE_ALARMS, lambda now: rules.check_routes(declared.find_unmigrated_types())),
        HealthCheck(DATABASE_ALARMS, lambda now: rules.check_database(postgres.read_server(), settings)),
        *product_checks(),
    ]


def _check_providers(now: datetime) -> Iterable[Condition]:
    rejected = [rules.RejectedMessages(*row) for row in settle.count_rejected(list_providers())]
    return rules.check_breakers(Breaker.objects.filter(opened_at__isnull=False), rejected)


def _check_jobs(now: datetime) -> Iterable[Condition]:
    jobs = list(read_job_facts(load_schedule().values(), now))
    yield from rules.check_clock(jobs, now)
    for facts in jobs:
        yield from rules.check_job(facts, now, settings)


def last_heartbeats() -> dict[str, datetime]:
    """Returns the latest heartbeat of each kind of process."""
    return dict(Process.objects.values_list("kind").annotate(Max("beat_at")).order_by())


def _check_processes(now: datetime) -> Iterable[Condition]:
    for found in rules.check_processes(last_heartbeats(), now, settings):
        yield replace(found, details=_describe_backlog(now)) if found.alarm == "no-worker" else found


def _describe_backlog(now: datetime) -> str:
    """Returns what waits in each subscription, as of the last count."""
    names = dict(Subscription.objects.values_list("pk", "name"))
    waiting = PartitionCount.objects.values("subscription_id").annotate(messages=Sum("depth"), since=Min("due"))
    lines = [
        f"{names[row['subscription_id']]}: {count_of(row['messages'], 'message')} waiting, the oldest for"
        f" {span(now - row['since'])}"
        for row in waiting.filter(messages__gt=0, since__lte=now).order_by("since")
        if row["subscription_id"] in names
    ]
    return "\n".join(lines) or "No messages are waiting yet."


def _check_dead_letters(now: datetime) -> Iterable[Condition]:
    word = load_dead_letter_hooks().origin_word
    undecided = counting.count_undecided(now)
    if not undecided:
        return []
    causes = counting.find_main_causes(now)
    waiting = []
    for row in undecided:
        group = rules.WaitingDeadLetters(*row)
        origin, error = causes.get(group.subscription, ("", ""))
        waiting.append(replace(group, origin=f"{word} {origin}" if origin else "", error=error))
    return rules.check_dead_letters(waiting, now, settings, read_downtimes())


def check_queue_metrics(metrics: QueueSnapshot) -> Iterable[Condition]:
    """Checks the queue's metrics. Arrivals are checked only while a monitor counts them.

    Raises StaleCountError if the queue could not be counted: outdated metrics cannot show which problems have ended.
    """
    if metrics.is_stale:
        raise StaleCountError(f"the queue was last counted {span(metrics.age)} ago")
    workers = [process.facts.get("subscriptions") for process in metrics.processes if process.kind == "worker"]
    yield from rules.check_coverage(metrics.subscriptions, workers)
    yield from rules.check_queue(metrics.subscriptions, metrics.now, settings)
    if metrics.is_sampled:
        histories = {subscription.name: subscription.arrivals for subscription in metrics.subscriptions}
        yield from rules.check_arrivals(histories, metrics.now, settings, slot=ARRIVAL_SLOT, downtimes=read_downtimes())
    yield from rules.check_unsubscribed_types(metrics.unsubscribed)
