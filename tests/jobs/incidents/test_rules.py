"""When an alarm's condition holds, and an incident's life by hysteresis: the tables."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from typing import Any
from zoneinfo import ZoneInfo

import pytest

from jobs.incidents import rules
from jobs.incidents.alarms import ALARMS, Severity
from jobs.incidents.rules import IncidentStep, WaitingDeadLetters, dead_letters
from jobs.metrics.calculations import ArrivalHistory, PartitionMetrics, SubscriptionMetrics
from jobs.metrics.counters import MessageCounts
from jobs.metrics.postgres import Server, TableStatistics, VacuumBlocker
from jobs.models import Breaker, Incident, JobRun
from tests.helpers.jobs.incidents.snapshots import NOW, WELL, D, H, M, S, ended_run
from tests.helpers.jobs.metrics.examples import of, partition

LIMITS: Any = SimpleNamespace(
    SCHEDULE_LATE_AFTER=5 * M,
    WORKER_GRACE=20 * S,
    SLOW_RUN_FACTOR=3,
    BACKUP_APPLICATIONS=["nightly-dump"],
    SLOW_RUN_FLOOR=M,
    PROCESS_SILENT_AFTER=3 * M,
    DEAD_LETTER_WARN_AFTER=5 * M,
    DEAD_LETTER_PAGE_AFTER=15 * M,
    DEAD_LETTER_DECIDE_WITHIN_BUSINESS_DAYS=5,
    ALERT_PROMISE=5 * M,
    ALARM_WARN_SHARE=0.5,
    ALARM_PAGE_SHARE=0.8,
    ARRIVALS_SILENT_AFTER=15 * M,
    ARRIVALS_SILENT_FACTOR=3,
    PAUSED_TOO_LONG=60 * M,
    HORIZON_HELD_AFTER=10 * M,
    MAX_DEAD_TUPLES=1_000_000,
    MAX_NOTIFY_QUEUE_SHARE=0.25,
    MAX_CONNECTIONS_SHARE=0.85,
)


@pytest.mark.parametrize(
    ("changes", "is_found"),
    [
        ({}, False),
        ({"ran_at": None}, False),
        ({"planned_until": NOW + 15 * M, "ran_at": NOW + 15 * M}, False),
        ({"planned_until": NOW.astimezone(ZoneInfo("Pacific/Kiritimati"))}, False),
        ({"lock_expires_at": NOW + D, "excused_until": NOW + D}, False),
        ({"planned_until": NOW + 15 * M + S}, True),
        ({"planned_until": NOW + 30 * D, "ran_at": None}, True),
        ({"planned_until": NOW + 30 * D, "paused_at": NOW - D}, True),
        ({"ran_at": NOW + 30 * D}, True),  # it was run by hand, and that would pass for its heartbeat
    ],
)
def test_a_time_that_is_still_to_come_shows_a_wrong_clock(changes: dict[str, Any], is_found: bool) -> None:
    found = rules.check_clock([WELL, replace(WELL, **changes)], NOW)
    assert [(each.alarm, each.severity) for each in found] == [("clock-was-ahead", "page")] * is_found


def running(age: timedelta, lock: timedelta = M, done: int | None = None) -> dict[str, Any]:
    run = JobRun(scheduled_for=NOW - age, outcome="running", started_at=NOW - age, done=done)
    return {"running": run, "lock_expires_at": NOW + lock}


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, []),
        # Not completed within its limit, which for the nightly one is 26 hours.
        ({"ran_at": NOW - 26 * H}, []),
        ({"ran_at": NOW - 26 * H - S}, [("job-overdue", "page", "last completed 26 h ago")]),
        ({"ran_at": None}, [("job-overdue", "page", "has not completed once in 90 d")]),
        ({"ran_at": None, "first_seen_at": NOW - 2 * H}, []),
        ({"ran_at": NOW - 2 * D, "paused_at": NOW - D}, [("job-overdue", "page", "paused since 2026-03-14")]),
        # Started and never finished.
        (running(4 * M), []),
        (running(4 * M, -10 * S), []),  # a scheduler is about to find it
        (running(4 * M, -M), [("job-stuck", "page", "Its lock expired at")]),
        ({**running(2 * H), "usual": None}, [("job-stuck", "page", "Its time limit is 1 h")]),
        # Much longer than usual.
        (running(12 * M), []),
        (running(13 * M), [("job-slow", "warn", "has taken 13 min so far. It usually takes 4 min")]),
        ({**running(13 * M), "samples": 4}, []),
        ({**running(13 * M, done=200), "usual_done": 100}, [("job-slow", "warn", "has taken 13 min so far")]),
        ({**running(13 * M, done=201), "usual_done": 100}, []),  # it has far more to do
        ({**running(50 * S), "usual": S, "last": None}, []),  # below the floor nobody cares
        (
            {"last": ended_run(3 * H, 13 * M)},
            [("job-slow", "warn", "took 13 min")],
        ),
        # The last one came to nothing.
        (
            {"last": ended_run(H, M, "failed", "no rate for CHF")},
            [("job-failed", "warn", "CHF")],
        ),
        ({"last": ended_run(H, M, "crashed", "its lock")}, [("job-failed", "warn", "crashed")]),
        ({"unnoticed": NOW - H}, [("slot-unnoticed", "page", "No scheduler has planned the run of 2026-03-15 04:00")]),
    ],
)
def test_a_jobs_alarms(changes: dict[str, object], expected: list[tuple[str, str, str]]) -> None:
    found = list(rules.check_job(replace(WELL, **changes), NOW, LIMITS))
    assert [(c.alarm, c.severity) for c in found] == [(alarm, severity) for alarm, severity, _ in expected]
    for condition, (_, _, words) in zip(found, expected, strict=True):
        assert words in condition.summary
        assert condition.subject == "nightly"


@pytest.mark.parametrize(
    ("beats", "expected"),
    [
        ({"worker": NOW - 4 * S, "scheduler": NOW - 50 * S, "watchman": NOW}, []),
        ({"worker": NOW - 6 * S, "scheduler": NOW, "watchman": NOW}, ["no-worker"]),
        ({"worker": NOW, "scheduler": NOW - 70 * S, "watchman": NOW}, ["scheduler-silent"]),
        ({"worker": NOW, "scheduler": NOW}, ["watchman-silent"]),
        ({}, ["no-worker", "scheduler-silent", "watchman-silent"]),
    ],
)
def test_a_process_that_is_silent_or_does_not_run(beats: dict[str, datetime], expected: list[str]) -> None:
    assert [c.alarm for c in rules.check_processes(beats, NOW, LIMITS)] == expected


def test_a_worker_that_died_is_missing_since_its_last_sign_of_life() -> None:
    """So the email comes within a minute. A much older sign may be that of another worker."""
    for age, since in ((6 * S, NOW - 6 * S), (20 * M, None)):
        beats = {"worker": NOW - age, "scheduler": NOW, "watchman": NOW}
        (found,) = rules.check_processes(beats, NOW, LIMITS)
        assert found.since == since


W, U, V = "dead-letters-waiting", "dead-letters-undecided", "dead-letters-overdue"


@pytest.mark.parametrize(
    ("age", "expected"),
    [
        (5 * M - S, []),
        (5 * M, [W]),
        (15 * M, [W]),
        (15 * M + S, [W, U]),
        (8 * D + 5 * H, [W, U]),  # since the Saturday before last: five business days
        (8 * D + 5 * H + S, [W, U, V]),  # and a second of a Friday
        (30 * D, [W, U, V]),
    ],
)
def test_dead_letters_warn_at_five_minutes_page_after_fifteen_and_are_overdue_after_five_business_days(
    age: timedelta, expected: list[str]
) -> None:
    found = list(rules.check_dead_letters([WaitingDeadLetters("mails", 3, NOW - age)], NOW, LIMITS))
    assert [c.alarm for c in found] == expected
    assert [c.severity for c in found] == [{W: "warn", U: "page", V: "page"}[alarm] for alarm in expected]
    assert all(c.subject == "mails" for c in found)
    assert all("3 dead letters" in c.summary for c in found)


SUSPECTED = Incident(since=NOW - 2 * M, last_true_at=NOW - S)


def open_incident(last_true: timedelta) -> Incident:
    return Incident(since=NOW - H, last_true_at=NOW - last_true, opened_at=NOW - H)


@pytest.mark.parametrize(
    ("known", "holds", "opens_after", "expected"),
    [
        (None, True, 0 * M, IncidentStep.OPEN),
        (None, True, 3 * M, IncidentStep.SUSPECT),
        (SUSPECTED, True, 3 * M, IncidentStep.SUSPECT),
        (SUSPECTED, True, 2 * M, IncidentStep.OPEN),
        (SUSPECTED, False, 3 * M, IncidentStep.FORGET),
        (open_incident(S), True, 3 * M, IncidentStep.KEEP),
        (open_incident(S), False, 3 * M, IncidentStep.WAIT),  # it may come back; that is not another incident
        (open_incident(5 * M - S), False, 3 * M, IncidentStep.WAIT),
        (open_incident(5 * M), False, 3 * M, IncidentStep.CLOSE),
    ],
)
def test_an_incident_opens_when_its_condition_lasts_and_closes_when_it_stays_away(
    known: Incident | None, holds: bool, opens_after: timedelta, expected: IncidentStep
) -> None:
    assert rules.next_step(known, holds=holds, now=NOW, opens_after=opens_after, closes_after=5 * M) is expected


def test_an_unavailable_provider_is_known_at_once_and_a_page_after_the_promised_time() -> None:
    opened_at = NOW - S
    (found,) = rules.check_breakers([Breaker(name="mail", opened_at=opened_at, reason="mail provider: 503")])
    assert "mail provider: 503" in found.summary
    assert (found.severity, found.since) == (Severity.PAGE, opened_at)
    assert ALARMS["provider-away"].opens_after == "ALERT_PROMISE"
    assert not list(rules.check_breakers([Breaker(name="mail", opened_at=None)]))


FRIDAY = datetime(2026, 3, 13, 12, tzinfo=UTC)


@pytest.mark.parametrize(
    ("until", "expected"),
    [
        (FRIDAY, 0),
        (FRIDAY + timedelta(hours=12), 0.5),
        (FRIDAY + timedelta(days=2), 0.5),  # the weekend counts for nothing
        (FRIDAY + timedelta(days=3), 1),
        (FRIDAY + timedelta(days=7), 5),
    ],
)
def test_business_days_exclude_weekends(until: datetime, expected: float) -> None:
    assert dead_letters.business_days(FRIDAY, until) == expected


# --- The queue and the database ---------------------------------------------------------------------------------


def found_in_queue(*subscriptions: SubscriptionMetrics) -> set[tuple[str, str]]:
    return {(c.alarm, c.subject) for c in rules.check_queue(subscriptions, NOW, LIMITS)}


@pytest.mark.parametrize(
    ("waits", "alarms"),
    [
        (2.5 * M - S, set()),
        (2.5 * M, {"queue-behind"}),  # half of five minutes
        (4 * M - S, {"queue-behind"}),
        (4 * M, {"queue-behind", "queue-late"}),  # four fifths
    ],
)
def test_ages_alarm_at_shares_of_what_is_promised(waits: timedelta, alarms: set[str]) -> None:
    s = of(*[partition(n, depth=1, waits=waits) for n in range(4)])
    assert found_in_queue(s) == {(alarm, "s") for alarm in alarms}
    assert found_in_queue(replace(s, promise=60 * M)) == set(), "by the subscription's own promise, if it has one"


def test_one_late_partition_among_idle_ones_alarms_by_itself() -> None:
    late = partition(2, depth=70, waits=40 * M)
    s = of(partition(0), partition(1), late, partition(3))
    assert found_in_queue(s) == {
        ("queue-behind", "s"),
        ("queue-late", "s"),
        ("queue-growing", "s"),
        ("partition-hot", "s, partition 2"),
    }


def flowing(arrived: int, acked: int, depth: int) -> PartitionMetrics:
    return replace(partition(0, depth=depth), counts=MessageCounts(arrived=arrived, acked=acked))


@pytest.mark.parametrize(
    ("p", "grows"),
    [
        (flowing(5_000, 4_000, 1_000), True),  # more comes than goes
        (flowing(0, 0, 1_000), True),  # nobody works
        (flowing(0, 5_000, 6_001), True),  # a thousand a minute: six minutes
        (flowing(0, 5_000, 4_900), False),
        (flowing(5_000, 5_000, 900), False),  # less than a minute's work waits: it keeps up
        (flowing(0, 0, 5), False),  # a handful; their age says the rest
    ],
)
def test_a_growing_queue_is_reported_before_any_message_is_late(p: PartitionMetrics, grows: bool) -> None:
    assert found_in_queue(of(p)) == ({("queue-growing", "s")} if grows else set())
    assert found_in_queue(replace(of(p), paused_at=NOW - M)) == set(), "a pause is meant"
    assert found_in_queue(replace(of(p), promise=6 * H)) == set(), "too early to tell for a route with hours of time"


def test_a_message_that_keeps_failing_is_reported_without_a_backlog() -> None:
    poison = partition(1, depth=1, waits=3 * M, retrying=1, unreceived=0)
    assert ("message-cycling", "s, partition 1") in found_in_queue(of(partition(0), poison))
    assert "partition-hot" not in {alarm for alarm, _ in found_in_queue(of(partition(0), poison))}
    behind = partition(1, depth=1, waits=3 * M)
    assert "message-cycling" not in {alarm for alarm, _ in found_in_queue(of(partition(0), behind))}


def test_a_pause_of_more_than_an_hour_was_forgotten() -> None:
    s = of(partition(0))
    assert found_in_queue(replace(s, paused_at=NOW - 59 * M)) == set()
    assert found_in_queue(replace(s, paused_at=NOW - 61 * M)) == {("subscription-suspended", "s")}


def test_unknown_and_unsubscribed_types_are_reported() -> None:
    assert found_in_queue(replace(of(partition(0)), unknown_types={"wine.sold": 3})) == {("type-unknown", "s")}
    (condition,) = rules.check_unsubscribed_types({"wine.sold": 3})
    assert (condition.alarm, condition.subject) == ("type-unsubscribed", "wine.sold")


@pytest.mark.parametrize(
    ("workers", "unserved"),
    [
        ([None], []),
        ([["other"], None], []),
        ([["other"], ["s"]], []),
        ([["other"]], ["s"]),
        ([], []),  # that no worker runs at all is an alarm of its own
    ],
)
def test_a_subscription_that_the_running_workers_leave_out(workers: list[Any], unserved: list[str]) -> None:
    found = list(rules.check_coverage([of(partition(0))], workers))
    assert [(c.alarm, c.subject) for c in found] == [("subscription-unserved", name) for name in unserved]
    assert not list(rules.check_coverage([replace(of(partition(0)), paused_at=NOW)], workers)), "a pause is meant"


@pytest.mark.parametrize(
    ("ago", "longest", "slots", "stopped"),
    [
        (21 * M, 5 * M, 288, True),  # it came every five minutes; the slot itself is five
        (19 * M, 5 * M, 288, False),  # a quarter of an hour is not over
        (50 * M, 20 * M, 60, False),  # it has paused for as long before
        (70 * M, 20 * M, 60, True),
        (90 * M, 5 * M, 23, False),  # too seldom to be a habit
    ],
)
def test_stopped_arrivals_are_reported_but_pauses_are_not(
    ago: timedelta, longest: timedelta, slots: int, stopped: bool
) -> None:
    found = list(rules.check_arrivals({"s": ArrivalHistory(NOW - ago, longest, slots)}, NOW, LIMITS, slot=5 * M))
    assert [c.alarm for c in found] == (["arrivals-stopped"] if stopped else [])
    assert not list(rules.check_arrivals({"s": None}, NOW, LIMITS, slot=5 * M))


HEALTHY_SERVER = Server(
    horizon=VacuumBlocker("session", 12, "", "idle in transaction", 9 * M, 1, "SELECT ?"),
    tables=[TableStatistics("jobs_delivery", live=9, dead=10**6)],
    notify_queue=0.2,
    connections=85,
    max_connections=100,
    idle_in_transaction=1,
    replicas=[],
)


def holder(held: timedelta | None) -> VacuumBlocker:
    return VacuumBlocker("session", 12, "", "idle in transaction", held, 1, "SELECT ?")


@pytest.mark.parametrize(
    ("change", "alarm"),
    [
        ({}, None),
        ({"horizon": holder(11 * M)}, "horizon-held"),
        ({"horizon": holder(None)}, None),
        ({"horizon": replace(holder(11 * M), name="nightly-dump")}, None),
        ({"tables": [TableStatistics("jobs_delivery", 9, 1_000_001)]}, "dead-rows"),
        ({"tables": [TableStatistics("jobs_delivery", 2_000_000, 1_000_001)]}, None),  # fewer than live ones
        ({"notify_queue": 0.3}, "notify-queue-filling"),
        ({"connections": 86}, "connections-short"),
    ],
)
def test_database_problems_are_reported(change: dict[str, Any], alarm: str | None) -> None:
    found = list(rules.check_database(replace(HEALTHY_SERVER, **change), LIMITS))
    assert [c.alarm for c in found] == ([alarm] if alarm else [])
    assert all("session 12" in c.summary for c in found if c.alarm == "horizon-held")
