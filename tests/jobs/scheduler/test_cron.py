"""Slots are plain UTC arithmetic, whatever the host's zone; and what cron syntax surprises with is refused."""

import os
import random
import re
import time
import zoneinfo
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from itertools import count, islice, pairwise

import pytest

from jobs.scheduler import cron
from tests.helpers import soak

DAY = timedelta(days=1)
INSTANT = timedelta(microseconds=1)


def at(text: str) -> datetime:
    return datetime.fromisoformat(text).replace(tzinfo=UTC)


@pytest.mark.parametrize(
    ("expression", "why"),
    [
        ("0 2 * * * 30", "five fields"),  # seconds, to croniter
        ("0 2 * * * 0 2027", "five fields"),  # and years
        ("CRON_TZ=Europe/Paris 0 2 * * *", "five fields"),
        ("", "five fields"),
        ("0 2 13 * 5", "use either"),  # every Friday and every 13th, not Friday the 13th
        ("0 2 * * 5#1", "use numbers"),
        ("0 2 l * *", "use numbers"),
        ("0 2 1w * *", "use numbers"),
        ("h h * * *", "use numbers"),
        ("r 2 * * *", "use numbers"),
        ("٠ 2 * * *", "use numbers"),
        ("-5 * * * *", "use numbers"),
        ("60 * * * *", "use values from 0 to 59"),
        ("0 24 * * *", "use values from 0 to 23"),
        ("0 2 0 * *", "use values from 1 to 31"),
        ("0 2 * * 8", "use values from 0 to 7"),
        ("0 2 * * fri-mon", "the smaller first"),
        ("0 2 * * mo", "names such as mon"),
        ("0 2 * mon *", "names such as feb"),
        ("? 2 * * *", "use numbers"),
        ("@reboot", "or one of @hourly"),
        ("50-10 * * * *", "the smaller first"),  # croniter lets ranges wrap
        ("*/0 * * * *", "use a step from 1 to 60"),
        ("*/90 * * * *", "use a step from 1 to 60"),
        ("5,5 * * * *", "listed twice"),
        ("0 2 31 * *", "not every month"),
        ("0 2 28-30 * *", "not every month"),
        ("0 2 31 2,4 *", "can never occur"),
    ],
)
def test_misleading_expressions_are_refused_with_a_reason(expression: str, why: str) -> None:
    with pytest.raises(cron.BadCronError, match=why):
        cron.validate(expression)


@pytest.mark.parametrize(
    "expression",
    ["0 2 * * *", "*/5 * * * *", "0 */6 * * *", "10 8-18 * * 1-5", "0 2 1,15 * *", "0 2 31 1,3 *", "0 2 29 2 *"],
)
def test_plain_expressions_are_accepted(expression: str) -> None:
    cron.validate(expression)
    assert cron.in_numbers(expression) == expression, "or an upgrade would take it for a new schedule"


@pytest.mark.parametrize(
    ("expression", "meaning"),
    [
        ("@daily", "0 0 * * *"),
        ("@Weekly", "0 0 * * 0"),
        ("@yearly", "0 0 1 1 *"),
        ("0 9 * * mon-fri", "0 9 * * 1,2,3,4,5"),
        ("0 9 * * SAT,Sunday", "0 9 * * 0,6"),
        ("0 9 * * fri-sun", "0 9 * * 0,5,6"),
        ("0 9 * * 7", "0 9 * * 0"),
        ("0 9 * * 0-7", "0 9 * * 0,1,2,3,4,5,6"),
        ("0 9 1 jan,jul *", "0 9 1 1,7 *"),
        ("0 9 1 */3 *", "0 9 1 1,4,7,10 *"),
        ("*/1 */1 */1 * tue", "* * * * 2"),
        ("0 8-18/2 * * *", "0 8,10,12,14,16,18 * * *"),
        ("5/15 * * * *", "5,20,35,50 * * * *"),
        ("0 9-9 * * *", "0 9 * * *"),
        ("0 0 1-1 * *", "0 0 1 * *"),
        ("30 2 * * 1-1,4", "30 2 * * 1,4"),
        ("*/60 */24 * * *", "0 0 * * *"),
        ("0 */5 * * *", "0 0,5,10,15,20 * * *"),
        ("0 2 */10 * *", "0 2 1,11,21,31 * *"),
        (" 0  2\t? * * ", "0 2 * * *"),
    ],
)
def test_the_usual_spellings_of_a_crontab_work(expression: str, meaning: str) -> None:
    cron.validate(expression)
    assert cron.in_numbers(expression) == meaning
    start = at("2026-01-30T12:00")
    assert list(islice(cron.slots_after(expression, start), 40)) == list(islice(cron.slots_after(meaning, start), 40))
    assert cron.latest_slot(expression, start) == cron.latest_slot(meaning, start)
    assert cron.longest_gap(expression) == cron.longest_gap(meaning)


def draw_field(dice: random.Random, low: int, high: int) -> tuple[str, list[int]]:
    """Returns the text of a field and the values that it means: all, a step, or a list of values and ranges."""
    form = dice.choice(["all", "step", "list", "list"])
    if form == "all":
        return "*", list(range(low, high + 1))
    if form == "step":
        step = dice.randint(1, high)
        return f"*/{step}", list(range(low, high + 1, step))

    items, values = [], []
    starts = sorted(dice.sample(range(low, high + 1), dice.randint(1, 3)))
    for first, next_start in pairwise([*starts, high + 1]):
        last = dice.choice([first, dice.randrange(first, next_start)])
        step = dice.randint(1, 3)
        text, meant = dice.choice(
            [
                (f"{first}", [first]),
                (f"{first}-{last}", range(first, last + 1)),
                (f"{first}-{last}/{step}", range(first, last + 1, step)),
            ]
        )
        items.append(text)
        values += meant
    return ",".join(items), values


def search_calendar(fields: list[list[int]], after: datetime) -> Iterator[datetime]:
    """Yields the minutes that match, by looking at one day after the other."""
    minutes, hours, days, months, weekdays = fields
    for number in count():
        day = after + number * DAY
        if day.day in days and day.month in months and day.isoweekday() % 7 in weekdays:
            times = (day.replace(hour=hour, minute=minute, second=0) for hour in hours for minute in minutes)
            yield from (each for each in times if each > after)


@pytest.mark.slow
@pytest.mark.sampled
def test_slots_are_those_that_a_search_through_the_calendar_finds() -> None:
    dice = random.Random(soak.SEED)
    for _ in range(soak.number(300, 5_000)):
        day, weekday = ("*", list(range(1, 32))), ("*", list(range(7)))
        if dice.random() < 0.5:
            day = draw_field(dice, 1, 31)
        else:
            weekday = draw_field(dice, 0, 6)
        fields = [draw_field(dice, 0, 59), draw_field(dice, 0, 23), day, draw_field(dice, 1, 12), weekday]
        expression = " ".join(text for text, _ in fields)
        if is_refused_for_its_day(expression):
            continue

        start = at("2024-01-01") + timedelta(seconds=dice.randrange(7 * 365 * 86_400))
        expected = list(islice(search_calendar([values for _, values in fields], start), 20))
        *_, last_but_one, last = expected
        assert list(cron.slots_between(expression, start + INSTANT, last)) == expected, expression
        assert cron.next_slot(expression, start) == expected[0], expression
        assert cron.latest_slot(expression, last) == last, expression
        assert cron.latest_slot(expression, last - INSTANT) == last_but_one, expression


def is_refused_for_its_day(expression: str) -> bool:
    """Returns True for a day that its months lack. Raises BadCronError for any other reason."""
    try:
        cron.validate(expression)
    except cron.BadCronError as error:
        if not re.search("not every month|can never occur", str(error)):
            raise
        return True
    return False


def test_the_leap_day_is_a_day_like_any_other() -> None:
    slots = list(cron.slots_between("0 2 * * *", at("2028-02-28"), at("2028-03-01T12:00")))
    assert slots == [at("2028-02-28T02:00"), at("2028-02-29T02:00"), at("2028-03-01T02:00")]
    assert cron.next_slot("0 2 29 2 *", at("2026-01-01")) == at("2028-02-29T02:00")
    assert cron.next_slot("59 23 31 12 *", at("2027-12-31T23:59")) == at("2028-12-31T23:59")


def _zones_with_transitions() -> Iterator[tuple[str, list[datetime]]]:
    """Each zone, and the days of 2024 to 2030 on which its offset changes."""
    days = [at("2024-01-01") + n * DAY for n in range(7 * 366)]
    for name in soak.choose(sorted(zoneinfo.available_timezones()), 60):
        zone = zoneinfo.ZoneInfo(name)
        offsets = [day.astimezone(zone).utcoffset() for day in days]
        changes = [day for day, one, next_ in zip(days, offsets, offsets[1:], strict=False) if one != next_]
        if changes:
            yield name, changes


@pytest.fixture
def host_zone() -> Iterator[object]:
    before = os.environ.get("TZ")

    def become(name: str) -> None:
        os.environ["TZ"] = name
        time.tzset()

    yield become
    if before is None:
        del os.environ["TZ"]
    else:
        os.environ["TZ"] = before
    time.tzset()


@pytest.mark.slow
@pytest.mark.sampled
def test_no_zones_clock_change_from_2024_to_2030_moves_drops_or_doubles_a_slot(host_zone) -> None:
    met = 0
    for name, days in _zones_with_transitions():
        host_zone(name)
        for day in days:
            met += 1
            expected = [day + n * DAY + timedelta(hours=hour) for n in range(2) for hour in (1, 2, 3)]
            assert list(cron.slots_between("0 1-3 * * *", day, day + 2 * DAY - timedelta(seconds=1))) == expected, name
            assert cron.latest_slot("0 2 * * *", day + DAY) == day + timedelta(hours=2), name
    assert met > soak.number(50, 2_000), "there were transitions to meet"


def test_a_time_in_any_zone_means_the_same_slots() -> None:
    kathmandu = zoneinfo.ZoneInfo("Asia/Kathmandu")
    local = datetime(2026, 3, 14, 7, 44, 59, tzinfo=kathmandu)
    assert cron.next_slot("0 2 * * *", local) == at("2026-03-14T02:00")
    assert cron.next_slot("0 2 * * *", local).tzinfo is UTC


@pytest.mark.parametrize(
    ("expression", "gap"),
    [
        ("*/5 * * * *", timedelta(minutes=5)),
        ("10,50 * * * *", timedelta(minutes=40)),
        ("0 2 * * *", DAY),
        ("0 2,5 * * *", timedelta(hours=21)),
        ("0 2 * * 1", 7 * DAY),
        ("10 8-18 * * 1-5", timedelta(hours=62)),
        ("0 2 1 * *", 31 * DAY),
        ("0 0 29 2 *", 1461 * DAY),
        ("0 0 * 2 1", 350 * DAY),
    ],
)
def test_the_longest_gap_between_slots_is_the_one_that_croniter_comes_to(expression: str, gap: timedelta) -> None:
    assert cron.longest_gap(expression) == gap
    walked = list(islice(cron.slots_between(expression, at("2024-01-01"), at("2052-01-01")), 2_000))
    assert max(later - earlier for earlier, later in pairwise(walked)) == gap


@pytest.mark.parametrize(
    ("after", "until", "slot"),
    [
        ("2026-03-01 02:00", "2026-03-02 01:59:59", None),
        ("2026-03-01 02:00", "2026-03-02 02:00", "2026-03-02 02:00"),
        ("2026-03-01 01:59:59", "2026-03-01 02:00:01", "2026-03-01 02:00"),
        ("2026-03-01 02:00", "2026-03-05 12:00", "2026-03-05 02:00"),
        ("2026-03-05 02:00", "2026-03-01 12:00", None),
    ],
)
def test_the_latest_slot_since_a_time_is_later_than_that_time(after: str, until: str, slot: str | None) -> None:
    assert cron.latest_slot_since("0 2 * * *", at(after), at(until)) == (at(slot) if slot else None)
