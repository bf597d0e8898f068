"""How far a worker claims ahead, and how many children it uses for that."""

import pytest

from jobs.worker.external.children.pace import Pace, TaskTimes, count_children, count_prefetch

COMPUTES, WAITS, IS_SLOW = TaskTimes(0.001, 0.0009), TaskTimes(0.003, 0.0005), TaskTimes(1.0, 1.0)


@pytest.mark.parametrize(
    ("recent", "ahead"),
    [([], 0), ([IS_SLOW] * 8, 0), ([COMPUTES], 2), ([COMPUTES] * 30, 60), ([TaskTimes(0.05, 0.0)] * 30, 16)],
)
def test_a_claim_looks_ahead_only_as_far_as_recent_tasks_vouch_for(recent: list[TaskTimes], ahead: int) -> None:
    assert count_prefetch(recent, free_slots=8) == ahead


@pytest.mark.parametrize(
    ("recent", "children"),
    [([], 8), ([COMPUTES] * 8, 2), ([WAITS] * 8, 8), ([WAITS] * 7 + [COMPUTES], 8), ([TaskTimes(0.01, 0.01)] * 8, 6)],
)
def test_quick_tasks_that_compute_get_a_child_for_each_core(recent: list[TaskTimes], children: int) -> None:
    assert count_children(recent, tasks=64, free_slots=8, cores=2) == children


def pace_after(tasks: int, claims: list[float]) -> Pace:
    pace = Pace()
    pace.note_tasks([TaskTimes(0.2, 0.001)] * tasks, child_goes_on=True, now=100.0)
    for seconds in claims:
        pace.note_claim(seconds)
    return pace


@pytest.mark.parametrize(
    ("per_second", "claims", "reserve"),
    [
        pytest.param(40, [0.002] * 5, 0, id="near database"),
        pytest.param(40, [0.002] * 4 + [3.0], 0, id="one slow claim"),
        pytest.param(40, [0.04] * 5, 5, id="distant database"),
        pytest.param(40, [0.2] * 5, 13, id="more would begin late"),
        pytest.param(1, [0.2] * 5, 0, id="long tasks"),
    ],
)
def test_the_reserve_covers_the_wait_for_the_database(per_second: int, claims: list[float], reserve: int) -> None:
    assert pace_after(per_second, claims).count_reserve(now=100.5) == reserve


def test_there_is_no_reserve_when_no_task_has_ended_lately() -> None:
    assert pace_after(40, [0.04] * 5).count_reserve(now=102.0) == 0


def test_a_few_quick_tasks_among_longer_ones_do_not_make_the_next_share_a_child() -> None:
    pace = pace_after(10, [])
    pace.note_tasks([COMPUTES] * 10, child_goes_on=True, now=100.0)
    assert not pace.are_quick()
    pace.note_tasks([COMPUTES] * 60, child_goes_on=True, now=100.0)
    assert pace.are_quick()
