"""Writes the report of `make bench`: machine, versions, result tables, and what was not measured."""

from __future__ import annotations

import json
import os
import platform
import subprocess
import textwrap
from importlib.metadata import version
from pathlib import Path

from tests.benchmarks import server
from tests.benchmarks.install import HERE, NODE, OX, PYTHON, groups, name_of, notes
from tests.benchmarks.readings import Readings
from tests.benchmarks.scenarios import FULL, Bench
from tests.benchmarks.systems import REFERENCE, SYSTEMS
from tests.benchmarks.tables import SECTIONS

INTRODUCTION = """# How fast the queue is

Written by `make bench`. Every figure is the median of {runs}, every ratio the median of the runs' own ratios.
In a run the systems take turns, so a ratio compares the same machine at the same hour. Compare ratios, not rates, with
other machines.

- **Machine:** {machine}
- **Server, the same for all:** {server}
- **Date:** {sittings}{shared}{small}
- **Versions:** {versions}

Ours is `manage.py run_worker` as shipped: {threads} connections per process; order by key, receive count and ledger on.
The deliveries of a batch are deleted, entered in the ledger and handled in one transaction. Each peer has the fastest
of its documented settings; they are at the top of its script in `tests/benchmarks/peers/`.
Our handler gets a whole batch in one call; {reference}, the fastest peer, calls its handler once per job, and keeps
no ledger and no order.
"""
SMALL = ". **A small run**: a full one has 20,000, 200,000 and 1,000,000 jobs"


def write(bench: Bench, path: Path, *, shared: bool) -> None:
    readings = Readings(bench)
    done = {record["scenario"] for record in bench.records}
    parts = [_introduction(bench, shared)]
    parts += [section(bench, readings) for name, section in SECTIONS.items() if name in done]
    parts.append(_remarks(bench))
    path.write_text("\n".join(part.strip("\n") + "\n" for part in parts))


def _introduction(bench: Bench, shared: bool) -> str:
    text = INTRODUCTION.format(
        runs=runs(bench),
        machine=machine(),
        server=server.described(),
        sittings="; ".join(bench.sittings),
        shared=". **Others were using the machine all the while**, so rates are low and uneven" if shared else "",
        small="" if bench.size.huge >= FULL.huge else SMALL,
        versions=versions({SYSTEMS[name].package for name in bench.size.peers}),
        threads=os.environ.get("WORKER_CONSUMERS", "2"),
        reference=REFERENCE,
    )
    return "\n".join(textwrap.fill(line, 120, subsequent_indent="  ") for line in text.splitlines())


def machine() -> str:
    lines = Path("/proc/cpuinfo").read_text().splitlines()
    models = sorted({line.split(":")[1].strip() for line in lines if line.startswith("model name")})
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30
    kernel = platform.release().split("-")[0]
    return f"{os.cpu_count()} cores ({', '.join(models)}), {memory:.0f} GiB, Linux {kernel}"


def runs(bench: Bench) -> str:
    """Returns how often the scenarios were measured, such as “1 to 3 runs”."""
    counts = dict.fromkeys(SECTIONS, 0)
    for record in bench.records:
        counts[record["scenario"]] = max(record["run"] + 1, counts[record["scenario"]])
    least, most = min(filter(None, counts.values())), max(counts.values())
    if least == most:
        return "one run" if most == 1 else f"{most} runs"
    return f"{least} to {most} runs"


def versions(peers: set[str]) -> str:
    """Returns the versions of ours and of these packages."""
    node = json.loads((HERE / "package.json").read_text())["dependencies"]
    in_python = [package.replace("==", " ") for group in groups() if name_of(group[0]) in peers for package in group]
    in_node = [f"{name} {number}" for name, number in node.items() if name in peers]
    ours = f"ours on Python {platform.python_version()}, Django {version('django')}, psycopg {version('psycopg')}"
    theirs = [f"{_program_version(PYTHON)}: {', '.join(in_python)}"] if in_python else []
    theirs += [f"Node.js {_program_version(NODE)}: {', '.join(in_node)}"] if in_node else []
    return "; ".join([ours, *theirs])


def _program_version(program: Path) -> str:
    try:
        return subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout.strip()
    except (OSError, subprocess.CalledProcessError):
        return "none"


def _remarks(bench: Bench) -> str:
    lines = [f"- {note}" for note in notes() if OX in bench.size.peers and OX not in bench.missing]
    lines += [f"- {name}: not run: {why}" for name, why in sorted(bench.missing.items())]
    for scenario in SECTIONS:
        measured = {record["system"] for record in bench.records if record["scenario"] == scenario}
        if left_out := [name for name in SYSTEMS if name not in measured]:
            lines.append(f"- {scenario}: not measured for {', '.join(left_out)}")
    failed = {(r["system"], r["scenario"], r["case"], r["failed"]) for r in bench.records if "failed" in r}
    lines += [f"- {system}, {scenario} {case}: {why}" for system, scenario, case, why in sorted(failed)]
    return "\n## Not run, failed, or other than documented\n\n" + ("\n".join(lines) or "Nothing.")
