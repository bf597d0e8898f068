"""Prices by the day, without a database: what a day's row says, and that order and repetition do not matter."""

from datetime import UTC, datetime, timedelta
from decimal import Decimal

from hypothesis import given
from hypothesis import strategies as st

from pricing.history.daily_prices import DailyPrices, Day
from pricing.offers.price_steps import ObservedPrice, best_price_steps
from tests.helpers.pricing.steps import price_at

FIRST = datetime(2026, 3, 1, tzinfo=UTC)


def at(day: float, price: str | None, merchant: str = "a") -> ObservedPrice:
    return ObservedPrice(FIRST + timedelta(days=day), merchant, None if price is None else Decimal(price))


def rows(*observations: ObservedPrice) -> list[Day]:
    ledger = DailyPrices()
    for each in observations:
        ledger.add(each)
    return ledger.changed


def values_of(day: Day) -> tuple[str, ...]:
    return tuple(str(each) for each in (day.day.day, day.low, day.high, day.close, day.average, day.offers))


def test_a_day_has_the_low_high_and_close_of_the_best_price() -> None:
    made = rows(at(0.1, "20"), at(0.2, "24", "b"), at(0.5, "30"), at(2.5, "18", "b"), at(2.6, "40", "b"))
    assert [values_of(day) for day in made] == [
        ("1", "20", "24", "24", "27.00", "2"),
        ("3", "18", "30", "30", "35.00", "2"),
    ]


def test_a_day_opens_with_the_close_of_the_day_before() -> None:
    assert [values_of(day) for day in rows(at(0, "20"), at(4, "25"))][1] == ("5", "20", "25", "25", "25.00", "1")


def test_without_offers_there_is_no_price() -> None:
    made = rows(at(0, "20"), at(1, None), at(3, "22"))
    assert [values_of(day)[1:4] for day in made] == [("20", "20", "20"), ("20", "20", "None"), ("22", "22", "22")]


def test_a_late_price_counts_until_the_merchants_next_price() -> None:
    made = rows(at(0, "20"), at(2, "30", "b"), at(6, "25"), at(1, "15", "b"), at(1, "15", "b"))
    assert [values_of(day)[:4] for day in made] == [
        ("1", "20", "20", "20"),
        ("2", "15", "20", "15"),  # there was no row for it
        ("3", "15", "20", "20"),  # b said 30 on this day; it opened at 15
        ("7", "20", "25", "25"),
    ]


def test_an_older_price_of_the_same_day_can_lower_its_low() -> None:
    assert [values_of(day)[:4] for day in rows(at(0.5, "20"), at(0.4, "12"), at(0.3, "90"))] == [
        ("1", "12", "20", "20")
    ]


def test_only_changed_days_are_returned() -> None:
    first = rows(at(0, "20"))
    ledger = DailyPrices(first)
    ledger.add(at(0, "20"))
    assert ledger.changed == []


observed = st.builds(
    at,
    st.integers(0, 600).map(lambda hours: hours / 24),
    st.sampled_from([None, "10", "11", "12", "13", "14"]),
    st.sampled_from("abc"),
)


@given(st.lists(observed, max_size=30, unique_by=lambda seen: (seen.at, seen.merchant_id)))
def test_the_days_agree_with_the_price_steps(observations: list[ObservedPrice]) -> None:
    in_order = sorted(observations, key=lambda each: (each.at, each.merchant_id))
    until = FIRST + timedelta(days=40)
    steps = best_price_steps(in_order, since=FIRST, until=until)
    for day in rows(*in_order):
        opens = datetime.combine(day.day, datetime.min.time(), UTC)
        hours = [price_at(steps, opens + timedelta(hours=hour)) for hour in range(24)]
        offered = [price for price in hours if price is not None]
        assert day.close == hours[-1]
        if offered:
            assert day.low is not None
            assert day.high is not None
            # Two prices of one moment are no step, but the day has seen both.
            assert day.low <= min(offered) <= max(offered) <= day.high


@given(st.lists(observed, max_size=12, unique_by=lambda seen: (seen.at, seen.merchant_id)), st.randoms())
def test_the_closes_do_not_depend_on_order_or_repetition(observations: list[ObservedPrice], chance: object) -> None:
    shuffled = [*observations, *observations[:3]]
    chance.shuffle(shuffled)  # type: ignore[attr-defined]
    in_order = rows(*sorted(observations, key=lambda each: each.at))
    mixed = {day.day: day for day in rows(*shuffled)}
    for day in in_order:
        assert (mixed[day.day].close, mixed[day.day].offers) == (day.close, day.offers)
