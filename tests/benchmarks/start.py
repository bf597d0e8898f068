"""Starts commands of this checkout and another, in turns: python -m tests.benchmarks.start CHECKOUT

Both use this virtualenv. The demos get a port that is in use, so they end when they have loaded their code. Times are
the medians of whole processes, after a first start that compiles the code.
"""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
import tempfile
from argparse import ArgumentParser
from pathlib import Path
from statistics import median
from typing import NamedTuple

from tqdm import tqdm

from winecellar import embedded_postgres


class StartedCommand(NamedTuple):
    name: str
    arguments: list[str]
    expected_output: str


class StartTime(NamedTuple):
    cpu: float
    clock: float


def list_commands(used_port: int) -> list[StartedCommand]:
    return [
        StartedCommand("manage.py check", ["manage.py", "check"], "no issues"),
        StartedCommand("demo", ["-m", "winecellar.demo", f"--port={used_port}"], "is in use"),
        StartedCommand("demo of an incident", ["-m", "winecellar.demo.incident", f"--port={used_port}"], "is in use"),
    ]


def time_start(command: StartedCommand, checkout: Path) -> StartTime:
    before = os.times()
    done = subprocess.run(
        [sys.executable, *command.arguments], cwd=checkout, capture_output=True, text=True, check=False
    )
    after = os.times()
    if command.expected_output not in done.stdout:
        raise RuntimeError(f"{command.name} failed in {checkout}:\n{done.stdout}{done.stderr}")
    cpu = after.children_user - before.children_user + after.children_system - before.children_system
    return StartTime(cpu, after.elapsed - before.elapsed)


def compare(command: StartedCommand, other: Path, runs: int) -> None:
    here, there = [], []
    for _ in tqdm(range(1 + runs), desc=command.name, leave=False, disable=None):
        here.append(time_start(command, embedded_postgres.ROOT))
        there.append(time_start(command, other))
    for kind in StartTime._fields:
        ours = median(getattr(run, kind) for run in here[1:])
        theirs = median(getattr(run, kind) for run in there[1:])
        print(f"{f'{command.name}, {kind}':28}{ours:8.2f}{theirs:8.2f}{ours / theirs:8.2f}", flush=True)


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends the processes that were started
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path)
    parser.add_argument("--runs", type=int, default=9, help="print the medians of so many runs (default: 9)")
    options = parser.parse_args()
    other = options.checkout.resolve(strict=True)
    with tempfile.TemporaryDirectory() as folder, socket.create_server(("127.0.0.1", 0)) as used:
        os.environ["WINECELLAR_DIR"] = folder
        os.environ.pop("DATABASE_URL", None)
        os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
        print(f"{'seconds':28}{'here':>8}{'there':>8}{'ratio':>8}")
        try:
            for command in list_commands(used.getsockname()[1]):
                compare(command, other, options.runs)
        finally:
            embedded_postgres.default().stop()  # the first command has started it


if __name__ == "__main__":
    main()
