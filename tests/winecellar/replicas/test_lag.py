"""How old a replica is at most, whatever the primary wrote, and whenever somebody looked."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from winecellar.replicas.replica import LagStatus, ReplicaLagEstimate

pytestmark = pytest.mark.slow

LIMIT = 30.0
# One step: seconds that pass, bytes that the primary writes, and the part of what it lacks that the replica replays.
STEPS = st.lists(
    st.tuples(st.floats(0, 50), st.integers(0, 100), st.sampled_from([0.0, 0.3, 1.0])), min_size=1, max_size=60
)


@given(STEPS)
def test_a_fresh_replica_has_all_commits_older_than_the_limit_and_a_stale_one_does_not(
    steps: list[tuple[float, int, float]],
) -> None:
    lag, now, written, replayed = ReplicaLagEstimate(), 0.0, 0, 0
    commits: list[tuple[float, int]] = []
    for seconds, size, part in steps:
        now += seconds
        written += size
        commits.append((now, written))
        replayed += int((written - replayed) * part)
        lag.mark(written, now)
        status = lag.check(replayed=replayed, now=now, limit=LIMIT)
        lacks = [at for at, position in commits if now - at > LIMIT and position > replayed]
        if status is LagStatus.FRESH:
            assert not lacks
        if status is LagStatus.STALE:
            assert lacks


def test_a_stalled_replica_becomes_stale_at_the_limit() -> None:
    lag = ReplicaLagEstimate()
    statuses = {}
    for second in range(100):
        lag.mark(position=second, at=second)
        statuses[second] = lag.check(replayed=min(second, 10), now=second, limit=LIMIT)
    assert {statuses[second] for second in range(41)} == {LagStatus.FRESH}
    assert {statuses[second] for second in range(42, 100)} == {LagStatus.STALE}


def test_after_an_idle_period_the_lag_is_unknown_until_the_second_page() -> None:
    lag = ReplicaLagEstimate()
    lag.mark(1, 0.0)
    assert lag.check(replayed=1, now=0.0, limit=LIMIT) is LagStatus.FRESH
    lag.mark(9, 30_000.0)
    assert lag.check(replayed=8, now=30_000.0, limit=LIMIT) is LagStatus.UNKNOWN
    assert lag.check(replayed=9, now=30_001.0, limit=LIMIT) is LagStatus.FRESH
