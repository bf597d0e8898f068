"""Threads that turn the garbage collector off for a while leave it as it was."""

import gc
from collections.abc import Iterator
from contextlib import ExitStack

import pytest

from jobs.lib.garbage_collection import gc_disabled


@pytest.fixture(autouse=True)
def _collector_on() -> Iterator[None]:
    was_on = gc.isenabled()
    gc.enable()
    yield
    if was_on:
        gc.enable()
    else:
        gc.disable()


def test_the_collector_is_off_until_the_outer_block_ends() -> None:
    with gc_disabled():
        with gc_disabled():
            assert not gc.isenabled()
        assert not gc.isenabled()
    assert gc.isenabled()


def test_a_thread_that_leaves_just_as_another_enters_leaves_the_collector_on(monkeypatch: pytest.MonkeyPatch) -> None:
    other_thread = ExitStack()
    other_thread.enter_context(gc_disabled())
    is_enabled = gc.isenabled

    def read_and_let_the_other_thread_leave() -> bool:
        answer = is_enabled()
        other_thread.close()
        return answer

    monkeypatch.setattr(gc, "isenabled", read_and_let_the_other_thread_leave)
    with gc_disabled():
        pass
    assert is_enabled()
