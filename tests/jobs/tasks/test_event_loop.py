"""What async tasks share with each other, and what ends with an attempt."""

import asyncio
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextvars import Context

import pytest
from asgiref.sync import sync_to_async

from jobs.tasks import event_loop
from jobs.testing import run_pending
from tests.helpers.jobs.tasks.examples import task

loops = []


@task
async def note_loop() -> None:
    loops.append(asyncio.get_running_loop())


def test_consecutive_tasks_have_one_loop_that_stays_open(db: None) -> None:
    note_loop.enqueue()
    note_loop.enqueue()
    run_pending()
    assert loops[-2] is loops[-1]
    assert loops[-1].is_running()


def test_attempts_share_the_loop_at_once_and_each_keeps_its_own_thread_and_subtasks() -> None:
    started, go_on = asyncio.Event(), asyncio.Event()

    async def wait() -> threading.Thread:
        subtask = asyncio.create_task(go_on.wait())
        started.set()
        await subtask
        return await sync_to_async(threading.current_thread)()

    async def release() -> None:
        go_on.set()

    with ThreadPoolExecutor(thread_name_prefix="caller") as threads:
        waiting = threads.submit(event_loop.run, wait)
        event_loop.run(started.wait)
        event_loop.run(release)
        assert waiting.result().name.startswith("caller")


def test_subtasks_and_threads_end_with_the_attempt_unless_they_have_a_context_of_their_own() -> None:
    async def start() -> tuple:
        left = asyncio.create_task(asyncio.Event().wait())
        kept = asyncio.create_task(asyncio.Event().wait(), context=Context())
        return left, kept, await asyncio.to_thread(threading.current_thread)

    left, kept, thread = event_loop.run(start)
    assert left.cancelled()
    assert not thread.is_alive()
    assert not kept.done()
    kept.get_loop().call_soon_threadsafe(kept.cancel)


def test_an_exit_in_a_subtask_fails_only_its_attempt() -> None:
    async def leave() -> None:
        sys.exit(3)

    with pytest.raises(SystemExit):
        event_loop.run(lambda: asyncio.create_task(leave()))
    assert event_loop.run(lambda: asyncio.sleep(0, "next")) == "next"
