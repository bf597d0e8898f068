"""Time without downtimes, and the rules that use it."""

import random
from dataclasses import replace
from datetime import timedelta

from jobs import default_settings
from jobs.conf import settings
from jobs.incidents import rules
from jobs.incidents.rules import Downtimes, RunFacts, WaitingDeadLetters
from jobs.metrics.calculations import ArrivalHistory
from tests.helpers.jobs.incidents.snapshots import NOW, WELL

MINUTE, HOUR, DAY = timedelta(minutes=1), timedelta(hours=1), timedelta(days=1)


def test_the_running_time_is_that_of_counting_hour_by_hour():
    chance = random.Random(1)
    for _ in range(300):
        starts = [chance.randrange(60) for _ in range(chance.randrange(6))]
        periods = [(start, start + chance.randrange(15)) for start in starts]
        downtimes = Downtimes((NOW + start * HOUR, NOW + end * HOUR) for start, end in periods)
        on = [hour for hour in range(-200, 200) if not any(start <= hour < end for start, end in periods)]
        at, hours = chance.randrange(-5, 80), chance.randrange(1, 50)
        time, length = NOW + at * HOUR, hours * HOUR
        assert downtimes.running_time(time, time + length) == sum(at <= hour < at + hours for hour in on) * HOUR
        assert downtimes.after(time, length) == NOW + ([hour for hour in on if hour >= at][hours - 1] + 1) * HOUR
        assert downtimes.before(time, length) == NOW + [hour for hour in on if hour < at][-hours] * HOUR


def test_dead_letters_get_neither_urgent_nor_overdue_during_a_holiday():
    created_at = NOW - 21 * DAY - 10 * MINUTE
    waiting = [WaitingDeadLetters("mails", 3, created_at)]
    holiday = Downtimes([(NOW - 21 * DAY, NOW)])

    def alarms(now):
        return {found.alarm for found in rules.check_dead_letters(waiting, now, settings, holiday)}

    assert alarms(NOW) == {"dead-letters-waiting"}
    assert alarms(NOW + 13 * DAY) == {f"dead-letters-{name}" for name in ("waiting", "undecided", "overdue")}


def test_no_messages_are_expected_while_the_site_is_off():
    histories = {"prices": ArrivalHistory(NOW - 10 * HOUR, 30 * MINUTE, 100)}
    night = Downtimes([(NOW - 10 * HOUR, NOW)])
    assert not list(rules.check_arrivals(histories, NOW + HOUR, default_settings, slot=5 * MINUTE, downtimes=night))
    assert list(rules.check_arrivals(histories, NOW + 2 * HOUR, default_settings, slot=5 * MINUTE, downtimes=night))


def test_a_run_during_which_the_computer_slept_is_neither_slow_nor_stuck():
    started_at = NOW - 10 * HOUR
    job = replace(WELL, ran_at=NOW, usual=MINUTE, samples=20, downtimes=Downtimes([(started_at + MINUTE, NOW)]))

    def alarms(now, **facts):
        return [found.alarm for found in rules.check_job(replace(job, **facts), now, settings)]

    assert alarms(NOW, running=RunFacts(started_at, started_at)) == []
    assert alarms(NOW, last=RunFacts(started_at, started_at, NOW, "ran")) == []
    later = NOW + HOUR
    assert alarms(later + 9 * MINUTE, last=RunFacts(later, later, later + 9 * MINUTE, "ran")) == ["job-slow"]
