"""The night as a run of the schedule: `run_job value-cellars`, for days that were missed, through the real fence."""

import io
from datetime import timedelta
from typing import Any

import pytest
from django.core.management import CommandError, call_command

from jobs.incidents import monitor
from jobs.lib import database
from jobs.models import Incident
from jobs.models.schedule import JobRun, ScheduledJob
from tests.helpers.cast import wine
from tests.helpers.cellars.cast import NIGHT, SLOT, bottle, cellar, offered
from winecellar.cellars.models import Valuation
from winecellar.cellars.valuation import nightly

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.promise]


@pytest.fixture(autouse=True)
def _clean_schedule() -> Any:
    yield
    JobRun.objects.all().delete()


def test_days_that_were_missed_are_valued_by_hand_each_as_of_its_own_slot(settings: Any) -> None:
    settings.VALUATION_CHUNK = 1
    offered("100.00", hours=12)
    bottle(wine(), quantity=2)
    bottle(wine(), inside=cellar("bob"), quantity=7)
    out = io.StringIO()
    first = NIGHT - timedelta(days=1)
    call_command("run_job", "value-cellars", "--from", str(first), "--to", str(NIGHT), stdout=out)
    found = Valuation.objects.filter(cellar=cellar()).values_list("day", "value", "without_value")
    # The offer came twelve hours before the second slot: on the first day nothing was known.
    assert [(day, str(value), without) for day, value, without in found] == [(first, "0.00", 2), (NIGHT, "200.00", 0)]
    runs = list(JobRun.objects.order_by("scheduled_for"))
    assert [run.scheduled_for for run in runs] == [SLOT - timedelta(days=1), SLOT]
    # What it came to is on the run, which the admin shows.
    assert [(run.done, run.total, run.counts["bottles"]) for run in runs] == [(2, 2, 9), (2, 2, 9)]
    assert "2" in out.getvalue()


def test_running_a_night_again_changes_nothing() -> None:
    offered("100.00")
    bottle(wine())
    for _ in range(2):
        call_command("run_job", "value-cellars", "--for", str(NIGHT), stdout=io.StringIO())
    assert Valuation.objects.count() == 1


def test_the_command_values_a_night_as_a_run_of_the_job() -> None:
    offered("100.00")
    bottle(wine(), quantity=2)
    call_command("value_cellars", "--for", str(NIGHT), stdout=io.StringIO())
    assert str(Valuation.objects.get(day=NIGHT).value) == "200.00"
    assert JobRun.objects.get().scheduled_for == SLOT


def test_the_command_refuses_while_the_job_holds_its_lock(monkeypatch: pytest.MonkeyPatch) -> None:
    refusals = []

    def start_another(**_: Any) -> None:
        with pytest.raises(CommandError) as refusal:
            call_command("value_cellars")
        refusals.append(str(refusal.value))

    monkeypatch.setattr(nightly, "value_cellars", start_another)
    call_command("run_job", "value-cellars", stdout=io.StringIO())
    assert len(refusals) == 1
    assert refusals[0].startswith("value-cellars is already running")


@pytest.mark.slow
def test_an_alarm_opens_if_no_night_is_valued_for_26_hours(monkeypatch: pytest.MonkeyPatch) -> None:
    now = database.now()
    ScheduledJob.objects.filter(name="value-cellars").update(first_seen_at=now - timedelta(days=30))
    running = dict.fromkeys(("scheduler", "watchman", "worker"), now + timedelta(days=2))
    monkeypatch.setattr(monitor, "last_heartbeats", lambda: running)
    overdue = Incident.objects.filter(alarm="job-overdue", subject="value-cellars")
    offered("100.00")
    bottle(wine())
    call_command("run_job", "value-cellars", "--for", str(NIGHT), stdout=io.StringIO())

    monitor.evaluate(now + timedelta(hours=25, minutes=50))
    assert not overdue.exists()
    monitor.evaluate(now + timedelta(hours=26, minutes=10))
    assert overdue.get().summary.startswith("The job last completed 26 h")
