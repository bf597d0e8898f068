"""Tasks for test_stops.py. Each notes a line in its file when it is ready for the signal."""

import os
import signal
import subprocess
import time
from pathlib import Path

from jobs.errors import PermanentError
from tests.helpers.jobs.tasks.examples import task
from tests.helpers.processes.child_tasks import note


@task
def run_program(file: str) -> None:
    subprocess.run(["sh", "-c", 'echo began >> "$0"; exec sleep 600', file], check=True)


@task
def run_program_that_cleans_up(file: str) -> None:
    """Its program chooses its exit code, as ffmpeg does, and the error does not name it."""
    script = """trap 'until [ -e "$0.go" ]; do sleep 0.1; done; exit 255' TERM; sleep 600 & echo began >> "$0"; wait"""
    if subprocess.run(["sh", "-c", script, file], check=False).returncode:
        raise PermanentError("the conversion failed")


@task
def remove_the_signal_handler(file: str) -> None:
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    _wait(file)


@task
def fail_by_itself(file: str) -> None:
    _wait(file)
    raise KeyError("price")


@task
def end_own_program(file: str) -> None:
    _wait(file)
    subprocess.run(["sh", "-c", "kill $$"], check=True)


@task
def signal_own_processes() -> None:
    subprocess.run(["sh", "-c", f"kill {os.getpid()} $$"], check=True)


def _wait(file: str) -> None:
    note(file, "began")
    while not Path(f"{file}.go").exists():
        time.sleep(0.02)
