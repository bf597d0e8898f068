"""Each call has its own process and limits, and no process stays behind."""

import os
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import psutil
import pytest

from security import capped_process
from security.capped_process import CapExceededError
from tests.helpers import capped_calls as calls
from tests.helpers.capped_calls import call
from tests.helpers.waiting import wait_until

ROOT = Path(__file__).parents[2]
pytestmark = pytest.mark.slow
forks = pytest.mark.skipif(not hasattr(os, "memfd_create"), reason="only Linux has fork servers")
both_ways = pytest.mark.parametrize("preload", [calls.__name__, ""], ids=["preloaded", "new Python"])


def wait_for_child(pid_file):
    wait_until(pid_file.exists, what="the child runs")
    return psutil.Process(int(pid_file.read_text()))


def has_ended(process):
    """A killed caller cannot collect its children's exit status."""
    try:
        return process.status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True


@both_ways
def test_nothing_of_one_call_reaches_the_next(preload):
    assert call(calls.remember, "first", preload=preload) == ["first"]
    assert call(calls.remember, "second", preload=preload) == ["second"]


@both_ways
def test_large_arguments_and_results_and_exceptions_arrive(preload):
    data = bytes(range(256)) * 40_000
    assert call(bytes, data, preload=preload) == data
    with pytest.raises(ValueError, match="invalid literal"):
        call(int, "x", preload=preload)
    with pytest.raises(ChildProcessError, match="no way"):
        call(calls.give_up, preload=preload)


@forks
def test_calls_in_a_row_share_a_server_but_not_their_limits():
    server = call(os.getppid)
    assert call(calls.read_limits, cpu_seconds=20, memory_bytes=100_000_000) == [20, 100_000_000]
    assert call(calls.read_limits, cpu_seconds=40, memory_bytes=300_000_000) == [40, 300_000_000]
    assert call(os.getppid) == server != os.getpid()


@forks
@pytest.mark.parametrize("function", [calls.compute_for_ever, calls.fill_memory, calls.crash])
def test_a_call_beyond_its_limits_is_refused_and_harms_no_other(function):
    server = call(os.getppid)
    with pytest.raises(CapExceededError):
        call(function, cpu_seconds=1)
    assert call(os.getppid) == server


@both_ways
def test_a_call_that_only_waits_is_killed(preload, tmp_path, monkeypatch):
    call(int, preload=preload)
    monkeypatch.setattr(capped_process, "WAIT_FACTOR", 0.5)
    with pytest.raises(CapExceededError):
        call(calls.hang, tmp_path / "pid", preload=preload, cpu_seconds=1)
    monkeypatch.undo()
    with suppress(FileNotFoundError):  # on a busy machine, it is killed before it has begun
        assert not psutil.pid_exists(int((tmp_path / "pid").read_text()))
    assert call(int, "7", preload=preload) == 7


def test_a_slow_call_holds_up_no_other_and_threads_get_their_own_answers(tmp_path):
    with ThreadPoolExecutor(4) as threads:
        slow = threads.submit(call, calls.hang, tmp_path / "pid")
        wait_for_child(tmp_path / "pid")
        assert list(threads.map(lambda number: call(abs, -number), range(12))) == list(range(12))
        (tmp_path / "pid").unlink()
        assert slow.result() == "released"


@forks
def test_a_fork_has_no_socket_of_the_caller_or_of_its_server():
    with socket.socket() as connection:
        connection.set_inheritable(True)
        assert call(calls.list_sockets, preload="json") == []  # no other test has started this module's server


@forks
def test_an_unused_server_ends(monkeypatch):
    monkeypatch.setattr(capped_process, "IDLE_SECONDS", 0)
    server = call(os.getppid)
    wait_until(lambda: not psutil.pid_exists(server), what="the server has ended, and is no zombie")
    assert call(os.getppid) != server


@forks
def test_a_server_that_was_killed_is_replaced():
    server = psutil.Process(call(os.getppid))
    server.kill()
    wait_until(lambda: has_ended(server))
    assert call(int, "7") == 7


@forks
def test_a_module_that_cannot_be_preloaded_is_named():
    with pytest.raises(ChildProcessError, match="No module named 'missing'"):
        call(int, preload="missing")


@pytest.mark.parametrize("path", [ROOT, ROOT / "tests" / "like_macos"], ids=["this system", "like macOS"])
def test_no_process_outlives_a_killed_caller(path, tmp_path):
    script = "import sys; from tests.helpers.capped_calls import *; call(int, preload='json'); call(hang, sys.argv[1])"
    command = [sys.executable, "-c", script, tmp_path / "pid"]
    with subprocess.Popen(command, cwd=ROOT, env=os.environ | {"PYTHONPATH": str(path)}) as caller:
        try:
            child = wait_for_child(tmp_path / "pid")
            descendants = psutil.Process(caller.pid).children(recursive=True)
        finally:
            caller.kill()
    try:
        assert child in descendants
        wait_until(lambda: all(map(has_ended, descendants)), what="all have ended")
    finally:
        (tmp_path / "pid").unlink()
