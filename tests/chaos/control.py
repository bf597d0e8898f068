"""Proves that the checks can find a loss: `python -m tests.chaos --control`.

A power cut loses acknowledged messages if commits do not wait for the disk, and the checks must report them. With the
default settings nothing is lost.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

from tests.chaos import checks, history
from tests.chaos.cluster import DATABASE, ChaosCluster, cluster
from tests.chaos.fill import KEYS, SiteData
from tests.chaos.load import Publisher, Target, stop
from winecellar.embedded_postgres import ROOT

RATE, ENOUGH = 4_000.0, 3_000  # messages per second, and the number acknowledged before the power cut
DEADLINE = 120.0
# Without waiting for the disk, a loss is likely only if the server's WAL writer runs rarely.
SELDOM = {"wal_writer_delay": "'10s'", "wal_writer_flush_after": "'64MB'"}
KEY_TABLE = "CREATE TABLE chaos_key (key text PRIMARY KEY, seq bigint NOT NULL DEFAULT 0)"


@dataclass(frozen=True)
class PowerCutResult:
    """The number of acknowledged messages, and what the checks found."""

    acknowledged: int
    lost: list[str]
    torn: list[str]


def power_cut(server: ChaosCluster, folder: Path, *, synchronous_commit: str) -> PowerCutResult:
    """Publishes messages, kills the server meanwhile, starts it again, and runs the checks."""
    with server.connect() as session:
        session.execute(f"ALTER DATABASE {DATABASE} SET synchronous_commit = {synchronous_commit}")
    recorded = history.History(folder / f"{synchronous_commit}.jsonl")
    target = Target(server, recorded, SiteData({}, {}), (), RATE, feed=False)
    publishers = [Publisher(number, target, seed=number) for number in range(2)]
    for publisher in publishers:
        publisher.start()
    deadline = time.monotonic() + DEADLINE
    while recorded.counts["publish ok events"] < ENOUGH and time.monotonic() < deadline:
        time.sleep(0.05)
    server.kill_all()
    stop(publishers)
    recorded.close()
    server.start()
    story = checks.ClientHistory.of(history.read(recorded.path))
    with server.connect() as session:
        rows = session.execute("SELECT event_id, id, type, key FROM jobs_message").fetchall()
    facts = checks.FinalState(log={event_id: checks.LoggedRow(*rest) for event_id, *rest in rows})
    return PowerCutResult(
        len(story.acknowledged), checks.lost_messages(story, facts), checks.torn_transactions(story, facts)
    )


def power_cuts() -> dict[str, PowerCutResult]:
    """Returns the results by the value of synchronous_commit."""
    server = cluster("-control", **SELDOM)
    server.create()
    try:
        environment = {**os.environ, "DATABASE_URL": server.url(DATABASE), "LOG_LEVEL": "WARNING"}
        command = [sys.executable, "manage.py", "migrate", "jobs", "-v", "0"]
        subprocess.run(command, cwd=ROOT, env=environment, check=True)
        with server.connect() as session:
            session.execute(KEY_TABLE)
            session.execute(
                f"INSERT INTO chaos_key SELECT 'key-' || lpad(n::text, 3, '0') FROM generate_series(1, {KEYS}) n"
            )
        with tempfile.TemporaryDirectory() as folder:
            return {how: power_cut(server, Path(folder), synchronous_commit=how) for how in ("on", "off")}
    finally:
        server.destroy()


def main() -> int:
    cuts = power_cuts()
    for how, cut in cuts.items():
        print(f"synchronous_commit = {how}: {cut.acknowledged:,} acknowledged, {len(cut.lost):,} of them lost")
    well = not cuts["on"].lost and bool(cuts["off"].lost)
    print("The checker finds the loss where there is one." if well else "The checker is of no use.")
    return 0 if well else 1
