"""How far a worker claims ahead, and how many children it uses for that."""

import pytest

from jobs.worker.children.pace import TaskTimes, count_ahead, count_children

COMPUTES, WAITS, IS_SLOW = TaskTimes(0.001, 0.0009), TaskTimes(0.003, 0.0005), TaskTimes(1.0, 1.0)


@pytest.mark.parametrize(
    ("recent", "ahead"),
    [([], 0), ([IS_SLOW] * 8, 0), ([COMPUTES], 2), ([COMPUTES] * 30, 60), ([TaskTimes(0.05, 0.0)] * 30, 16)],
)
def test_a_claim_looks_ahead_only_as_far_as_recent_tasks_vouch_for(recent: list[TaskTimes], ahead: int) -> None:
    assert count_ahead(recent, free_slots=8) == ahead


@pytest.mark.parametrize(
    ("recent", "children"),
    [([], 8), ([COMPUTES] * 8, 2), ([WAITS] * 8, 8), ([WAITS] * 7 + [COMPUTES], 8), ([TaskTimes(0.01, 0.01)] * 8, 6)],
)
def test_quick_tasks_that_compute_get_a_child_for_each_core(recent: list[TaskTimes], children: int) -> None:
    assert count_children(recent, tasks=64, free_slots=8, cores=2) == children
