"""Checks that queued messages and scheduled jobs are being processed."""

from __future__ import annotations

from collections.abc import Iterator

from django.conf import settings
from django.db.models import Max, Min, Q

from jobs.incidents.job_facts import read_job_facts
from jobs.incidents.rules import check_clock
from jobs.incidents.runbooks import runbook_path
from jobs.incidents.selectors import open_incidents
from jobs.lib import database
from jobs.models import Delivery, Process, ScheduledJob, Subscription
from jobs.queue.markers import SEQUENCES
from jobs.scheduler.job import load_schedule
from jobs.subscriptions import load_routes
from winecellar.deployment.doctor.finding import Finding, fail, ok, warn


def check_message_partitions() -> Iterator[Finding]:
    # Web servers and workers may not read a single partition, but all may see its statistics.
    ((ready, strays),) = database.fetch_tuples(
        "SELECT to_regclass('jobs_message_' || to_char(now() AT TIME ZONE 'UTC' + interval '1 month', 'YYYY_MM'))"
        " IS NOT NULL, pg_relation_size('jobs_message_default') > 0"
        " AND pg_stat_get_live_tuples('jobs_message_default'::regclass) > 0"
    )
    if not ready:
        message = "The message log has no partition for the next month. Its messages would be slow to delete."
        yield fail("message-log", message, "Run manage.py run_job message-months, and check that a scheduler runs.")
    if strays:
        message = "The message log has messages outside the monthly partitions, which slow it down."
        yield warn("message-log", message, "Run manage.py run_job message-months, or wait until the schedule runs it.")
    if ready and not strays:
        yield ok("message-log", "the partition for the next month exists")


def check_subscriptions() -> Iterator[Finding]:
    rows = {row.name: row for row in Subscription.objects.all()}
    routes = load_routes()
    has_problem = False
    for name, route in routes.items():
        row = rows.get(name)
        if row is None or sorted(row.message_types) != sorted(route.subscribed_types):
            has_problem = True
            message = f"{name} differs between database and code, so it misses messages."
            yield fail("subscriptions", message, "Run manage.py migrate.")
        elif row.paused_at:
            has_problem = True
            remedy = f"To resume it, run manage.py subscriptions resume {name}."
            message = f"{name} has been paused since {row.paused_at:%Y-%m-%d %H:%M} UTC. Its messages stay queued."
            yield warn("subscriptions", message, remedy)
    for name in sorted(set(rows) - set(routes)):
        has_problem = True
        remedy = f"Deploy the code for it, or run manage.py subscriptions remove {name}."
        message = f"The subscription {name} has no handler, so its messages pile up."
        yield warn("subscriptions", message, remedy)
    if (partitions := sum(row.partitions for row in rows.values())) > SEQUENCES:
        has_problem = True
        message = f"There are {partitions} partitions. Above {SEQUENCES}, a message that hangs may be retried forever."
        yield warn("subscriptions", message, "Use fewer, with manage.py subscriptions repartition.")
    if not has_problem:
        yield ok("subscriptions", f"{len(routes)}, all up to date")


# By kind: its name, and what does not happen without it.
PROCESSES = {
    "worker": ("worker", "Prices are not compared with alerts, and no emails are sent"),
    "scheduler": ("scheduler", "Nightly jobs and weekly emails do not run"),
    "watchman": ("monitor", "Problems are not reported"),
}


def check_processes() -> Iterator[Finding]:
    beats = dict(Process.objects.values_list("kind").annotate(Max("beat_at")).order_by())
    now = database.now()
    for kind, (name, effect) in PROCESSES.items():
        beat = beats.get(kind)
        if beat is None or now - beat > settings.PROCESS_SILENT_AFTER:
            message = (
                f"No {name} is running"
                if beat is None
                else f"The last {name} stopped responding at {beat:%Y-%m-%d %H:%M} UTC"
            )
            yield fail("processes", f"{message}. {effect}.", f"Run {_start_command(name)}")
        else:
            yield ok("processes", f"a {name} is running")
    jobs = set(load_schedule())
    may_be_done = [job.name for job in load_schedule().values() if job.until_done]
    rows = ScheduledJob.objects.filter(Q(retired_at=None) | Q(name__in=may_be_done))
    known = set(rows.values_list("name", flat=True))
    wrong_clock = next(check_clock(read_job_facts(load_schedule().values(), now), now), None)
    if wrong_clock:
        message = f"{wrong_clock.alarm}: {wrong_clock.summary}"
        yield fail("schedule", message, f"Follow {runbook_path(wrong_clock.alarm)}.")
    elif jobs != known:
        differ = ", ".join(sorted(jobs ^ known))
        message = f"Scheduled jobs in the database differ from the code, and do not run as declared: {differ}."
        yield fail("schedule", message, "Run manage.py migrate.")
    else:
        yield ok("schedule", f"{len(jobs)} jobs, all up to date")


def _start_command(program: str) -> str:
    """Returns the command for the set-up in use, without the comment that a runbook shows above it."""
    return str(settings.RUNBOOK_COMMANDS[f"start-{program}"]).splitlines()[-1]


def check_oldest_delivery() -> Iterator[Finding]:
    """Ignores messages that wait for a retry."""
    waiting = Delivery.objects.filter(visible_at__lt=database.now()).aggregate(since=Min("published_at"))["since"]
    if waiting is not None and database.now() - waiting > settings.ALERT_PROMISE:
        minutes = (database.now() - waiting).total_seconds() / 60
        remedy = "Check that a worker is running, and run manage.py status."
        yield fail("queue", f"A message has been waiting for {minutes:.0f} minutes, so alert emails are late.", remedy)
    else:
        yield ok("queue", "no message is overdue. Those that wait for a retry were not counted")


def check_incidents() -> Iterator[Finding]:
    open_now = open_incidents().order_by("opened_at")
    for incident in open_now:
        remedy = "Run manage.py incidents. It names the runbook."
        yield warn("incidents", f"{incident.alarm}, {incident.subject}: {incident.summary}", remedy)
    if not open_now:
        yield ok("incidents", "no open incidents")
