"""When the daily summary goes out on a site that is sometimes off, and how much a chunk of summaries loads."""

from collections import Counter
from collections.abc import Iterator
from datetime import datetime, timedelta
from types import SimpleNamespace

import pytest

from alerts.deliver.digest import generate, handler
from alerts.models import Digest, Notification
from jobs.models import JobRun
from tests.helpers.alerts.digests import DAY, SLOT, fell, make, watcher
from tests.helpers.alerts.summaries import FRIDAY, DailyRun, collect, run_daily, subscriber
from tests.helpers.cast import alert, person, wine

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
HOUR = timedelta(hours=1)


@pytest.fixture(autouse=True)
def _runs() -> Iterator[None]:
    yield
    JobRun.objects.all().delete()


def count_emails(at: datetime, outcome: str = "ran") -> int:
    """Runs the job, and records that as the scheduler does."""
    sent = len(run_daily(at)) if outcome == "ran" else 0
    JobRun.objects.create(
        job_id=DailyRun.job, scheduled_for=at, outcome=outcome, started_at=at, ended_at=at, attempt=1, origin="slot"
    )
    return sent


def fire(number: str, owner: str = "alice") -> None:
    alert("160.00", wine=wine(number), owner=owner)
    collect(number=number)


@pytest.mark.cases(1)
@pytest.mark.parametrize(("zone", "offset"), [("UTC", 0), ("America/Los_Angeles", -7), ("Pacific/Auckland", 13)])
def test_the_summary_goes_out_at_the_first_run_after_8_am_and_once(zone: str, offset: int) -> None:
    subscriber(zone=zone)
    midnight = FRIDAY - offset * HOUR
    fire("1")
    assert count_emails(midnight + 7 * HOUR) == 0
    count_emails(midnight + 8 * HOUR, "failed")
    assert count_emails(midnight + 19 * HOUR) == 1
    fire("2")
    assert run_daily(midnight + 19 * HOUR) == [], "the same run again"
    assert count_emails(midnight + 20 * HOUR) == 0
    assert count_emails(midnight + DAY + 23 * HOUR) == 1


def test_an_alert_of_the_afternoon_waits_for_the_morning_although_today_had_no_summary() -> None:
    subscriber()
    assert count_emails(FRIDAY + 8 * HOUR) == 0
    fire("1")
    assert count_emails(FRIDAY + 15 * HOUR) == 0
    assert count_emails(FRIDAY + DAY + 8 * HOUR) == 1


@pytest.fixture
def chunks(monkeypatch: pytest.MonkeyPatch) -> list[list[int]]:
    """Allows four rows at once. Has the number of notifications of each person in each chunk."""
    loaded: list[list[int]] = []
    load = generate.load_fired_alerts

    def note(notifications, *, now):
        loaded.append(list(Counter(notifications.order_by("pk").values_list("alert__user", flat=True)).values()))
        return load(notifications, now=now)

    monkeypatch.setattr(generate, "ROWS_AT_ONCE", 4)
    monkeypatch.setattr(generate, "load_fired_alerts", note)
    return loaded


def add_people(*counts: int, notifications: int = 0, frequency: str = "daily") -> None:
    """Adds people with so many alerts, and so many notifications for each."""
    for number in range(max(counts)):
        fell(str(number))
    for position, count in enumerate(counts):
        subscriber(frequency, name=f"p{position}")
        for number in range(count):
            met = watcher(f"p{position}", str(number), target="170.00")
            Notification.objects.bulk_create(
                Notification(
                    alert=met, event_id=f"evt_{each}", new_price="164.00", target="170.00", state="collected",
                    merchant_name="Merchant X", occurred_at=SLOT, created_at=SLOT - DAY, settled_at=SLOT - DAY,
                )
                for each in range(notifications)
            )  # fmt: skip


@pytest.mark.expensive
@pytest.mark.parametrize(("people_at_once", "expected"), [(1_000, [2, 3, 4, 6]), (1, [1, 2, 3, 4, 5, 6])])
@pytest.mark.usefixtures("chunks")
def test_a_weekly_chunk_is_limited_by_its_alerts_and_its_people(settings, people_at_once, expected) -> None:
    settings.DIGEST_CHUNK = people_at_once
    add_people(2, 2, 1, 6, 3, 1)
    done = []
    assert make(progress=lambda people, *_, **__: done.append(people)) == 6
    assert done == expected
    assert [digest.facts["drop_count"] for digest in Digest.objects.order_by("user")] == [2, 2, 1, 6, 3, 1]


@pytest.mark.parametrize(
    ("frequency", "job"), [("weekly", make), ("daily", lambda: generate.run_daily(DailyRun(FRIDAY + 8 * HOUR)))]
)
def test_a_chunk_is_limited_by_its_notifications(chunks, frequency, job) -> None:
    add_people(1, 1, 1, notifications=2, frequency=frequency)
    job()
    assert chunks == [[2, 2], [2]]


def test_people_without_news_are_in_no_chunk(chunks, settings) -> None:
    settings.DIGEST_CHUNK = 1
    add_people(1, 1, 1, notifications=1)
    Notification.objects.exclude(alert__user=person("p1")).update(state="sent")
    generate.run_daily(DailyRun(FRIDAY + 8 * HOUR))
    assert chunks == [[1]]


def test_the_summaries_of_two_days_that_wait_together_are_one_email() -> None:
    subscriber()
    fire("1")
    for day in (FRIDAY, FRIDAY + DAY):
        generate.run_daily(DailyRun(day + 8 * HOUR))
    commands = [SimpleNamespace(number=lambda _, pk=pk: pk) for pk in Digest.objects.values_list("pk", flat=True)]
    assert sorted(email is None for email in handler.prepare(commands)) == [False, True]
