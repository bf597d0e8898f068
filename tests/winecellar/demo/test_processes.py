"""Tests that the demo's site ends with the demo, even if the demo is killed, and how the demo waits."""

import os
import signal
import socket
import subprocess
import sys
import textwrap
import time

import psutil
import pytest

from winecellar.demo.runner import startup
from winecellar.demo.runner.processes import SiteExitedError, SiteProcess, lock_folder
from winecellar.demo.runner.signals import StopRequest, StopRequestedError, Waiting

SECONDS = 60


def is_alive(pid):
    try:
        return psutil.Process(pid).status() != psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return False


def wait_until(condition):
    deadline = time.monotonic() + SECONDS
    while not condition():
        assert time.monotonic() < deadline, "never happened"
        time.sleep(0.02)


def children(pid):
    return [child.pid for child in psutil.Process(pid).children()]


def start(site, *words):
    """Starts tests/helpers/demo/small_site.py and returns the process ids of its supervisor and its program."""
    site.start("tests.helpers.demo.small_site", *words, environment={"DJANGO_SETTINGS_MODULE": "winecellar.settings"})
    wait_until(lambda: "running" in site.log.read_text())
    supervisor = site._process.pid
    return supervisor, *children(supervisor)


@pytest.fixture
def site(tmp_path):
    with lock_folder(tmp_path) as lock:
        process = SiteProcess(tmp_path, lock)
        yield process
        process.stop(may_wait=lambda: False)


@pytest.mark.expensive
def test_the_site_ends_with_all_programs_in_a_session_of_its_own(site):
    pids = start(site)
    assert os.getsid(pids[0]) == pids[0] != os.getsid(0)  # so Ctrl-C does not reach it
    site.check()
    site.stop(may_wait=lambda: True)
    assert not any(map(is_alive, pids))


@pytest.mark.soak
def test_a_program_that_ignores_sigterm_is_killed_when_the_demo_may_not_wait(site):
    pids = start(site, "stubborn")
    site.stop(may_wait=lambda: False)
    assert not any(map(is_alive, pids))


@pytest.mark.expensive
def test_a_site_that_exits_is_reported_with_the_end_of_its_log(site):
    site.start("tests.helpers.demo.small_site", "broken", environment={})
    site._process.wait(SECONDS)
    with pytest.raises(SiteExitedError, match="exit code 3") as caught:
        site.check()
    assert "no such setting" in str(caught.value)


@pytest.mark.expensive
@pytest.mark.processes
def test_the_site_of_a_killed_demo_ends_and_unlocks_its_folder(tmp_path):
    script = f"""
        import time
        from pathlib import Path
        from winecellar.demo.runner.processes import SiteProcess, lock_folder
        folder = Path({str(tmp_path)!r})
        lock = lock_folder(folder)
        site = SiteProcess(folder, lock.__enter__())
        site.start("tests.helpers.demo.small_site", environment={{"DJANGO_SETTINGS_MODULE": "winecellar.settings"}})
        print(site._process.pid, flush=True)
        time.sleep(600)
    """
    demo = subprocess.Popen([sys.executable, "-c", textwrap.dedent(script)], stdout=subprocess.PIPE, text=True)
    supervisor = int(demo.stdout.readline())
    wait_until(lambda: "running" in (tmp_path / "site.log").read_text())
    pids = [supervisor, *children(supervisor)]
    demo.kill()
    demo.wait()
    with lock_folder(tmp_path) as second:
        assert second is None or not any(map(is_alive, pids))
    wait_until(lambda: not any(map(is_alive, pids)))
    with lock_folder(tmp_path) as later:
        assert later is not None


def test_signal_ends_the_wait_and_a_second_one_is_urgent(monkeypatch):
    stop = StopRequest()
    before = {number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)}
    try:
        stop.install()
        assert not stop.wait(0.01)
        os.kill(os.getpid(), signal.SIGTERM)
        assert stop.wait(SECONDS)
        assert (stop.requested, stop.urgent) == (True, False)
        os.kill(os.getpid(), signal.SIGINT)
        wait_until(lambda: stop.urgent)
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


def test_waiting_ends_by_condition_deadline_or_stop_request(site):
    stop = StopRequest()
    waiting = Waiting(stop, site)
    answers = iter([False, False, True])
    assert waiting.until(lambda: next(answers), seconds=SECONDS, interval=0.001)
    assert not waiting.until(lambda: False, seconds=0.0, interval=0.001)
    stop._on_signal(signal.SIGINT, None)
    with pytest.raises(StopRequestedError):
        waiting.until(lambda: False, seconds=SECONDS)


@pytest.mark.slow
def test_a_signal_ends_the_wait_for_enter(site, monkeypatch):
    stop = StopRequest()
    reader, writer = os.pipe()
    with os.fdopen(reader) as terminal, os.fdopen(writer, "w") as keyboard:
        monkeypatch.setattr(sys, "stdin", terminal)
        keyboard.write("\n")
        keyboard.flush()
        Waiting(stop, site).for_enter()
        stop._on_signal(signal.SIGINT, None)
        with pytest.raises(StopRequestedError):
            Waiting(stop, site).for_enter()


def test_port_in_use_is_detected_and_a_free_one_is_found():
    with socket.socket() as taken:
        taken.bind((startup.HOST, 0))
        taken.listen(1)
        number = taken.getsockname()[1]
        assert not startup.is_port_free(number)
        other = startup.find_free_port(number)
        assert other is None or (other > number and startup.is_port_free(other))
    assert startup.is_port_free(number)
