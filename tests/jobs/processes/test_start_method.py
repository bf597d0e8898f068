"""What keeps a process from being forked. tests/jobs/processes/test_inheritance.py starts real ones."""

import os
import socket
import sqlite3
import threading
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from pathlib import Path

import pytest
from django.core.management import CommandError

from jobs.processes import own_files, start_method

on_linux = pytest.mark.skipif(not start_method.system_can_fork(), reason="only Linux shows a process's files")


@pytest.fixture
def opened() -> Iterator[ExitStack]:
    with ExitStack() as stack:
        yield stack


@pytest.fixture
def found() -> Callable[[], list[str]]:
    """Returns the harmful files that the test has added to those of pytest."""
    before = Counter(start_method._find_files())
    return lambda: sorted((Counter(start_method._find_files()) - before).elements())


def test_other_threads_are_named(opened: ExitStack) -> None:
    done = threading.Event()
    opened.callback(done.set)
    threading.Thread(target=done.wait, name="refresher").start()
    obstacles = start_method._find_threads()  # also has timers of earlier tests, which come and go
    assert "the thread refresher" in obstacles
    assert f"the thread {threading.current_thread().name}" not in obstacles


@on_linux
def test_connections_pipes_and_files_with_a_position_are_named(
    found: Callable[[], list[str]], opened: ExitStack, tmp_path: Path
) -> None:
    port = opened.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
    connection = opened.enter_context(socket.create_connection(("127.0.0.1", port), timeout=60))
    opened.enter_context(closing(sqlite3.connect(tmp_path / "rates.db")))
    for end in os.pipe():
        opened.callback(os.close, end)
    assert found() == [
        "a pipe",
        "a pipe",
        f"a socket to 127.0.0.1:{port}",
        f"the file {tmp_path / 'rates.db'}",
    ]
    assert not os.get_blocking(connection.fileno()), "looking at it has changed nothing"


@on_linux
def test_logs_listening_sockets_and_our_own_files_are_no_obstacle(
    found: Callable[[], list[str]], opened: ExitStack, tmp_path: Path
) -> None:
    opened.enter_context((tmp_path / "site.log").open("a"))
    opened.enter_context(socket.create_server(("127.0.0.1", 0)))
    for end in own_files.socket_pair():
        opened.enter_context(end)
    assert found() == []


def test_the_environment_can_choose_the_method(monkeypatch: pytest.MonkeyPatch) -> None:
    for method, is_fresh in {"fork": False, "fresh": True}.items():
        monkeypatch.setenv("JOBS_START_METHOD", method)
        assert start_method._has_to_start_fresh() is is_fresh
    monkeypatch.setenv("JOBS_START_METHOD", "spawn")
    with pytest.raises(CommandError, match="Set it to fork or fresh"):
        start_method._has_to_start_fresh()
