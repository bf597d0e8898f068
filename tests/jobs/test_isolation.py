"""The isolation lock lets a consumer work alone, so that a crash is charged to the right message."""

import threading

import pytest

from jobs.worker.consumers import IsolationLock


def test_the_lock_is_shared_by_many_or_held_exclusively_by_one():
    isolation = IsolationLock()
    assert isolation.acquire_shared(0)
    assert isolation.acquire_shared(0)
    assert not isolation.acquire_exclusive(0)
    isolation.release()
    assert not isolation.acquire_exclusive(0)
    isolation.release()
    assert isolation.acquire_exclusive(0)
    assert not isolation.acquire_shared(0)
    assert not isolation.acquire_exclusive(0), "and nobody else is alone at the same time"
    assert not isolation.acquire_shared(0), "the vain attempt changed nothing"
    isolation.release()
    assert isolation.acquire_shared(0)


def test_an_exclusive_waiter_goes_before_shared_ones():
    isolation = IsolationLock()
    assert isolation.acquire_shared(0)
    alone = threading.Event()
    waiter = threading.Thread(target=lambda: isolation.acquire_exclusive(30) and alone.set())
    waiter.start()
    while not isolation.has_exclusive_waiter():
        pass
    assert not isolation.acquire_shared(0)
    isolation.release()
    waiter.join(30)
    assert alone.is_set()
    isolation.release()
    assert isolation.acquire_shared(0)


def test_a_failed_block_releases_the_lock():
    isolation = IsolationLock()
    for enter in (isolation.shared, isolation.exclusive):
        with pytest.raises(ZeroDivisionError), enter(0) as may:
            assert may
            1 / 0  # noqa: B018
        assert isolation.acquire_exclusive(0)
        isolation.release()
