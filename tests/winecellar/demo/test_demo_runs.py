"""Tests the demo command with its real processes and a database server of its own."""

import os
import re
import select
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

import pytest

from tests.helpers.subscribers import find_subscribers
from tests.helpers.time_limits import WAIT_TIMEOUT
from winecellar.demo.runner import startup
from winecellar.embedded_postgres import DEMO, ROOT, Cluster, default

pytestmark = pytest.mark.slow

SECONDS = 5 * WAIT_TIMEOUT  # the demo first creates and fills a database, beside the other long tests
EMAIL_LINE = "  email  "


@pytest.fixture
def folder():
    yield from _temporary_data_folder()


@pytest.fixture(scope="module")
def used_folder():
    """Returns a data folder that the tests share, as the demos of one user do."""
    yield from _temporary_data_folder()


def _temporary_data_folder():
    """Not in `tmp_path`, which pytest closes to the user that runs Postgres for root."""
    with tempfile.TemporaryDirectory() as name:
        yield Path(name).resolve()
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("WINECELLAR_DIR", name)
            Cluster(DEMO, default().major).stop("immediate")


def start(folder, *arguments, **more):
    return subprocess.Popen(
        [sys.executable, "-m", "winecellar.demo", *arguments],
        cwd=ROOT,
        env={**os.environ, "WINECELLAR_DIR": str(folder), **more},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )


def read_until(demo, text):
    """Reads the output up to a line with this text. Ends the demo and fails if it does not come."""
    deadline = threading.Timer(SECONDS, demo.terminate)
    deadline.start()
    try:
        assert any(text in line for line in demo.stdout), f"the demo did not print {text!r}"
    finally:
        deadline.cancel()


def free_port():
    with socket.socket() as probe:
        probe.bind((startup.HOST, 0))
        return probe.getsockname()[1]


def running_processes(folder):
    """Returns the command lines of all processes that were started for this data folder, orphans too."""
    found = []
    for environ in Path("/proc").glob("[0-9]*/environ"):
        try:
            if f"WINECELLAR_DIR={folder}".encode() in environ.read_bytes().split(b"\0"):
                found.append((environ.parent / "cmdline").read_bytes().replace(b"\0", b" ").decode())
        except OSError:
            continue  # it has just ended
    return found


def assert_all_ended(folder):
    assert running_processes(folder) == []
    assert list(folder.glob("*/postmaster.pid")) == []


@pytest.mark.soak
def test_port_in_use_is_reported_with_a_free_one(folder):
    with socket.socket() as taken:
        taken.bind((startup.HOST, 0))
        taken.listen(1)
        number = taken.getsockname()[1]
        demo = start(folder, "--port", str(number))
        output, _ = demo.communicate(timeout=SECONDS)
    assert demo.returncode == 2
    assert re.fullmatch(rf"Port {number} is in use. Choose another one: make demo PORT=\S+\n", output)
    assert_all_ended(folder)


@pytest.mark.expensive
@pytest.mark.parametrize("wrong", [["--port", "0"], ["--port", "70000"], ["--seconds", "-3"], ["--rate", "0"]])
def test_invalid_options_are_refused_before_anything_starts(folder, wrong):
    demo = start(folder, *wrong)
    output, _ = demo.communicate(timeout=SECONDS)
    assert demo.returncode == 2
    assert "must be" in output
    assert list(folder.iterdir()) == []


@pytest.fixture
def of_another_site():
    """Returns the variables of another site. Fails the test if anything connects to the servers that they name."""
    with socket.create_server((startup.HOST, 0)) as server:
        address = f"{startup.HOST}:{server.getsockname()[1]}"
        yield {
            "DATABASE_URL": f"postgres://shop@{address}/shop",
            "DJANGO_SETTINGS_MODULE": "shop.settings",
            "HTTP_PROXY": f"http://{address}",
            "MONITOR_PING_URL": f"http://{address}/ping",
            "PGSSLMODE": "require",
            "WINECELLAR_ENV": "production",
            "WINECELLAR_PG_NAME": "postgres",
        }
        connecting, _, _ = select.select([server], [], [], 0)
        assert not connecting


@pytest.mark.processes
def test_demo_uses_no_variable_or_file_of_another_site(folder, of_another_site):
    (folder / "settings.env").write_text(f"DATABASE_URL={of_another_site['DATABASE_URL']}\n")
    demo = start(folder, "--port", str(free_port()), **of_another_site)
    read_until(demo, f"in {folder}/demo-")
    demo.terminate()
    demo.communicate(timeout=SECONDS)
    cluster = f"demo-{default().major}"
    assert {path.name for path in folder.iterdir()} == {"settings.env", "demo", cluster, f".{cluster}.lock"}
    assert_all_ended(folder)


@pytest.mark.soak
@pytest.mark.processes
def test_demo_with_a_time_limit_succeeds_and_ends_all_processes(folder, of_another_site):
    demo = start(folder, "--seconds", "8", "--port", str(free_port()), "--seed", "7", "--rate", "8", **of_another_site)
    output, _ = demo.communicate(timeout=SECONDS)
    assert demo.returncode == 0, output
    sent, accepted, events, acked, emails, duplicates = (
        int(re.search(rf"^  {name} +([0-9,]+)", output, re.MULTILINE)[1].replace(",", ""))
        for name in ("prices sent", "accepted", "events", "processed", "emails", "duplicates")
    )
    assert sent == accepted >= events > 50
    withdrawn = sum(map(int, re.findall(r"before sending: ([0-9]+)", output)))
    price_subscriptions = find_subscribers("wine.price_changed")
    assert price_subscriptions >= {"price-history", "alert-matching", "search-index", "analytics-rollup"}
    assert [name for name in price_subscriptions if f"{name} {events:,}" not in output] == []
    report_commands = sum(map(int, re.findall(r"found-wines ([0-9]+)", output)))
    email_commands = acked - len(price_subscriptions) * events - report_commands
    assert emails <= email_commands <= emails + withdrawn, "withdrawn notifications can share a command"
    assert emails >= 1
    assert duplicates >= 1
    assert re.search(r"price to email +p50 [0-9,]+ ms, p99 [0-9,]+ ms", output)
    assert f"All expected alert emails arrived ({emails} of {emails})." in output
    assert re.search(r"price  Ch\. Montrose 2016 · Quenby & Ostler · \$", output)
    assert "demo@winecellar.example, password " in output
    assert_all_ended(folder)


@pytest.mark.expensive
@pytest.mark.processes
@pytest.mark.parametrize(
    ("number", "after", "code"),
    [
        (signal.SIGINT, "winecellar demo", 130),
        pytest.param(signal.SIGTERM, "Postgres", 130, marks=pytest.mark.soak),
        pytest.param(signal.SIGINT, "Mailbox", 130, marks=pytest.mark.soak),
        pytest.param(signal.SIGINT, EMAIL_LINE, 0, marks=pytest.mark.soak),
    ],
    ids=["at once", "after Postgres", "among the processes", "while prices flow"],
)
def test_signal_ends_all_processes_at_any_time(used_folder, number, after, code):
    demo = start(used_folder, "--port", str(free_port()))
    read_until(demo, after)
    demo.send_signal(number)
    output, _ = demo.communicate(timeout=SECONDS)
    assert demo.returncode == code, output
    assert "Traceback" not in output
    assert_all_ended(used_folder)


@pytest.mark.soak
@pytest.mark.processes
def test_second_demo_is_refused_and_a_killed_demo_does_not_block_the_next(used_folder):
    first = start(used_folder, "--port", str(free_port()))
    read_until(first, EMAIL_LINE)
    second = start(used_folder, "--port", str(free_port()))
    output, _ = second.communicate(timeout=SECONDS)
    assert second.returncode == 2
    assert "already running here" in output
    first.kill()
    first.wait()
    deadline = time.monotonic() + SECONDS
    while running_processes(used_folder):
        assert time.monotonic() < deadline, running_processes(used_folder)
        time.sleep(0.1)
    third = start(used_folder, "--port", str(free_port()), "--seconds", "3")
    output, _ = third.communicate(timeout=SECONDS)
    assert third.returncode == 0, output
    assert_all_ended(used_folder)
