"""Formats the result of a run for the terminal and as Markdown."""

from __future__ import annotations

import os
import platform
from datetime import UTC, datetime

from tests.chaos import plan
from tests.chaos.run import ORPHAN_GRACE, TARGET_RATIO, Result

NAMES = {
    "kill_worker": "worker killed by SIGKILL",
    "stop_postgres": "Postgres stopped and started",
    "end_backends": "three sessions ended",
    "terminate_worker": "worker told to stop by SIGTERM",
    "pause_worker": "worker paused past its lease",
    "cancel_backends": "running statements cancelled",
    "short_timeouts": "statements and locks limited to 50–500 ms",
    "break_network": "network broken",
    "take_all_slots": "connection slots exhausted",
    "read_only": "database read-only",
    "fill_disk": "the log's disk full",
    "deadlock": "rows locked in the other order",
    "lock_a_wine": "a wine locked for seconds",
    "pin_horizon": "xmin pinned by an open snapshot",
    "no_vacuum": "autovacuum off",
    "kill_scheduler": "scheduler killed",
    "kill_web": "web server killed",
    "kill_monitor": "monitor killed",
    "provider": "email provider misbehaves",
    "redrive": "dead letters redriven, by two clicks at once",
    "rude_client": "client aborts or drips",
    "few_files": "a worker without free file descriptors",
    "erase_account": "account deleted while its emails are being sent",
    "payments": "payment provider misbehaves",
    "freeze_payments": "payment provider frozen",
    "repeat_reports": "payment reports again, twice each, in any order",
    "operator": "purchase undone or resumed, by two clicks at once",
    "long_outage": "Postgres stopped for one to two leases",
    "restart_steady": "steady worker restarted during long effects",
    "kill_steady": "steady worker killed",
    "block_record": "`record` blocked by a lock",
    "limit_connections": "connections of tasks limited",
}


def rows(result: Result) -> list[tuple[str, str]]:
    """Returns what happened and what the checks found."""
    c, o = result.counts, result.options
    rows = [
        ("messages in the log", f"{c['messages']:,}"),
        ("of them acknowledged", f"{c['acknowledged']:,}"),
        ("deliveries applied", f"{c['deliveries applied']:,}"),
        ("dead letters", f"{c['dead letters']:,}"),
        ("dead letters redriven", f"{c['redriven']:,}"),
        (
            "effects of steady workers",
            f"{c['outside effects']:,}, and {c['begun again']:,} interrupted and begun again",
        ),
        ("healthy messages beside them", f"{c['healthy messages']:,}, which waited {c['longest wait']} s at most"),
        (
            "tasks",
            f"{c['tasks']:,}: {c['tasks with ChildDiedError']:,} crashed, {c['tasks with TimeLimitError']:,} hung,"
            f" {c['tasks with WorkerCrashError']:,} lost their worker",
        ),
        ("emails accepted", f"{c['mails']:,}"),
        (
            "purchases, and how they ended",
            f"{c['purchases']:,}: "
            + ", ".join(f"{c[name]:,} {name.split()[1]}" for name in sorted(c) if name.startswith("purchases ")),
        ),
        ("reservations that ran out", f"{c['reservations run out']:,}"),
        (
            "money moved",
            f"{c['money charge']:,} charges, {c['money refund']:,} refunds, {c['money returned']:,} of them came back",
        ),
        ("requests with an unknown outcome", f"{sum(n for name, n in c.items() if name.endswith(' unknown')):,}"),
        (
            "poison messages",
            f"{sum(result.poison.values()):,}: " + ", ".join(f"{n} {k}" for k, n in sorted(result.poison.items())),
        ),
        (
            "effects a second, before and after",
            f"{result.before:,.0f} and {result.after:,.0f}: {result.ratio:.0%} (asked: {TARGET_RATIO:.0%})",
        ),
        (
            "a killed worker's message ran again after",
            ", ".join(f"{each:.1f} s" for each in result.orphans) + f" (asked: {o.lease + ORPHAN_GRACE:g} s)",
        ),
    ]
    return [
        *rows,
        *((name, "0" if not found else f"{len(found):,}: {found[0]}") for name, found in result.violations.items()),
    ]


def faults(result: Result, *, has_disk: bool) -> list[tuple[str, str]]:
    found = []
    for fault in plan.FAULT_INTERVALS:
        modes = ", ".join(
            f"{count} {name.partition(': ')[2]}"
            for name, count in sorted(result.struck.items())
            if name.startswith(f"{fault}: ")
        )
        times = f"{result.struck[fault]:,}" + (f" ({modes})" if modes else "")
        found.append(
            (NAMES[fault], times if has_disk or fault != "fill_disk" else "not here: it takes the right to mount")
        )
    return found


def verdict(result: Result) -> str:
    if not result.is_right:
        broken = [name for name, found in result.violations.items() if found] + result.broken
        broken += [] if result.orphans_in_time and result.orphans else ["an orphan came late, or never"]
        return f"BROKEN: {'; '.join(broken)}. Play it again with SEED={result.options.seed}."
    if not result.is_fast_again:
        return "All promises were kept, but the rate has not come back."
    return "All promises were kept."


def format_result(result: Result, *, has_disk: bool) -> str:
    table = [("", ""), *faults(result, has_disk=has_disk), ("", ""), *rows(result)]
    width = max(len(name) for name, _ in table)
    lines = [f"  {name:<{width}}  {value}".rstrip() for name, value in table]
    return "\n".join(
        [f"Chaos for {result.options.seconds:g} s, seed {result.options.seed}", *lines, "", verdict(result)]
    )


def as_markdown(result: Result, *, has_disk: bool) -> str:
    o = result.options
    head = (
        f"`make chaos SECONDS={o.seconds:g} SEED={o.seed} RATE={o.rate:g}` on {datetime.now(UTC):%Y-%m-%d},"
        f" {describe_machine()}; lease {o.lease:g} s; {result.seconds / 60:.0f} minutes with start and check."
        f" **{verdict(result)}**"
    )
    lines = [head, "", "| fault | times |", "| --- | --- |"]
    lines += [f"| {name} | {value} |" for name, value in faults(result, has_disk=has_disk)]
    lines += ["", "| what | found |", "| --- | --- |", *(f"| {name} | {value} |" for name, value in rows(result))]
    return "\n".join(lines) + "\n"


def describe_machine() -> str:
    return f"{os.cpu_count()} cores, {platform.system()}"
