"""Runs the site without faults, with faults and again without, then checks its final state.

Needs Django with the run's own database. Ends everything that it started.
"""

from __future__ import annotations

import json
import os
import signal
import sys
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import psycopg

from tests.chaos import checks, facts, history, plan, sales, steady
from tests.chaos.buying import buyers, end_reservations
from tests.chaos.cluster import ChaosCluster
from tests.chaos.faults import FaultContext, redrive_once
from tests.chaos.fill import SCARCE, SiteData, fill_site
from tests.chaos.load import Load, Poisoner, Target, publish_nap, stop
from tests.chaos.nemesis import Nemesis
from tests.chaos.payment_faults import resume_all, undo_until_refunded
from tests.chaos.site import Site, send_signal
from tests.chaos.steady_faults import SteadyPublisher, TaskEnqueuer

TARGET_RATIO = 0.95
# Another worker takes over after the lease and its next poll. This includes a margin for two busy cores.
ORPHAN_GRACE = 5.0
NAP_SECONDS = 2.0
# Rows of effects, which measure the throughput: those of the product's slowest projection of prices, and the tests'
# own.
POSITION = (
    "SELECT coalesce((SELECT max(id) FROM chaos_effect), 0), coalesce((SELECT max(id) FROM pricing_pricehistory), 0)"
)
COUNT = """
SELECT (SELECT count(*) FROM chaos_effect WHERE id > %s) + (SELECT count(*) FROM pricing_pricehistory WHERE id > %s)
"""
WAITING = "SELECT count(*) FROM jobs_delivery"
# Some hundred deliveries always wait up to a second for a larger batch. These wait for longer.
LATE = "SELECT count(*) FROM (SELECT FROM jobs_delivery WHERE visible_at < now() - interval '3 seconds' LIMIT %s) late"
HAS_HUNG = "SELECT EXISTS (SELECT FROM jobs_task_result WHERE strpos(errors::text, 'TimeLimitError') > 0)"
POISON_WAITING = "SELECT count(*) FROM jobs_delivery WHERE key LIKE '%poison-%'"
WORKING = "SELECT count(*) FROM processed_messages WHERE consumer_name IN ('chaos-strict', 'price-history')"
REDRIVES_RUNNING = "SELECT count(*) FROM jobs_redrive WHERE ended_at IS NULL"
BOTH_ENDS = "SELECT count(DISTINCT state) = 2 FROM purchases_purchase WHERE state IN ('completed', 'released')"
UNENDED = f"SELECT count(*) FROM purchases_purchase WHERE state NOT IN ({', '.join(map(repr, sorted(sales.ENDED)))})"


@dataclass(frozen=True)
class Options:
    """`seconds`: duration of the faults. `rate`, `purchases`: messages and purchases per second. `quick`: a small site
    and the most important faults, for a run of one minute.
    """

    seconds: float
    seed: int
    lease: float
    rate: float
    purchases: float
    quick: bool = False

    @property
    def scarce(self) -> int:
        """Bottles of each item that many buyers want, so that they are sold out after about half the time."""
        return int(0.5 * self.seconds * self.purchases / SCARCE) + 1

    @property
    def calm(self) -> float:
        """How long the throughput is measured, before and after the faults."""
        return min(self.seconds / 9, 60.0)

    @property
    def orphans(self) -> int:
        """How many workers are killed to measure when their work is repeated."""
        return 1 if self.quick else 3 if self.lease < 10 else 5

    @property
    def wait_timeout(self) -> float:
        """How long to wait for work after the faults. A message that kills its worker needs five leases."""
        return 20 * self.lease + 120


@dataclass
class Result:
    """What a run reports. `violations` are by check; `counts` are of requests and of rows."""

    options: Options
    seconds: float = 0.0
    before: float = 0.0  # effects per second
    after: float = 0.0
    orphans: list[float] = field(default_factory=list)
    violations: dict[str, list[str]] = field(default_factory=dict)
    counts: Counter[str] = field(default_factory=Counter)
    poison: Counter[str] = field(default_factory=Counter)
    struck: Counter[str] = field(default_factory=Counter)
    broken: list[str] = field(default_factory=list)
    exit_codes: dict[str, dict[int, int]] = field(default_factory=dict)

    @property
    def ratio(self) -> float:
        return self.after / self.before if self.before else 0.0

    @property
    def is_right(self) -> bool:
        """Returns whether every guarantee was kept and killed workers' messages were repeated in time."""
        return not any(self.violations.values()) and not self.broken and bool(self.orphans) and self.orphans_in_time

    @property
    def orphans_in_time(self) -> bool:
        return all(seconds <= self.options.lease + ORPHAN_GRACE for seconds in self.orphans)

    @property
    def is_fast_again(self) -> bool:
        return self.ratio >= TARGET_RATIO

    def as_json(self) -> str:
        facts_ = {
            "seed": self.options.seed,
            "seconds": self.options.seconds,
            "lease": self.options.lease,
            "whole_seconds": round(self.seconds, 1),
            "rate_before": round(self.before, 1),
            "rate_after": round(self.after, 1),
            "ratio": round(self.ratio, 3),
            "orphans": [round(each, 2) for each in self.orphans],
            "violations": {name: found[:20] for name, found in self.violations.items()},
            "counts": dict(self.counts),
            "poison": dict(self.poison),
            "struck": dict(self.struck),
            "exit_codes": self.exit_codes,
            "broken": self.broken,
            "is_right": self.is_right,
            "is_fast_again": self.is_fast_again,
        }
        return json.dumps(facts_, indent=1)


class Run:
    """Runs once. `folder` contains the history and the logs."""

    def __init__(self, options: Options, server: ChaosCluster, folder: Path) -> None:
        self.options, self.server, self.folder = options, server, folder
        self.result = Result(options)
        self.history = history.History(folder / "history.jsonl")
        self._printed_at = 0.0
        self._began = time.monotonic()

    def run(self, *, has_disk: bool) -> Result:
        self.print_progress("filling the site")
        filled = fill_site(scarce=self.options.scarce)
        size = {"workers": 2, "schedulers": 0} if self.options.quick else {}
        site = Site(self.server, self.folder, lease=self.options.lease, seed=self.options.seed, **size)
        context = FaultContext(site, self.history, filled, self.options.seed, has_disk=has_disk)
        try:
            self.print_progress("starting its processes")
            site.start()
            o = self.options
            target = Target(self.server, self.history, filled, site.web_ports, o.rate, purchases=o.purchases)
            load = Load(target, o.seed)
            load.clients += [*buyers(target, o.seed), SteadyPublisher(target, o.seed, o.lease)]
            load.clients.append(TaskEnqueuer(target, o.seed, o.lease))
            load.start()
            self._through(site, context, load, target)
            self._settle(site, context)
            self._verify(site, filled)
        finally:
            self.history.close()
            site.stop()
        self.result.seconds = time.monotonic() - self._began
        return self.result

    def _through(self, site: Site, context: FaultContext, load: Load, target: Target) -> None:
        """Measures the throughput before and after the faults."""
        seed, seconds = self.options.seed, self.options.seconds
        faults, poison = (
            (plan.QUICK_FAULTS, plan.QUICK_POISON) if self.options.quick else (plan.FAULT_INTERVALS, plan.POISON)
        )
        nemesis = Nemesis(context, plan.plan_strikes(seed, seconds, faults))
        poisoner = Poisoner(target, seed, plan.plan_poison(seed, seconds, poison))
        try:
            site.wait(lambda: site.execute(WORKING)[0][0], 60, "the first effects")
            self._wait(site, lambda: self._is_calm(site), "what came all at once at the beginning is being done")
            self.result.before = self._rate(site, "undisturbed")
            poisoner.start()
            nemesis.run(
                seconds,
                lambda left: self.print_progress(f"in chaos, {left:.0f} s more, {self._fault_summary(nemesis)}"),
            )
            stop([poisoner])
            self.result.struck = nemesis.counts
            self.result.broken += nemesis.broken
            self._wait(site, lambda: site.is_up() and self._is_calm(site), "healed: what piled up is being done")
            self.result.after = self._rate(site, "healed")
            self._orphans(site)
            self._wait(site, lambda: site.execute(HAS_HUNG)[0][0], "a task hangs until its time limit")
            if self.options.purchases:
                self._wait(site, lambda: site.execute(BOTH_ENDS)[0][0], "some cards pay and some are declined")
                self.print_progress("operators undo purchases")
                undo_until_refunded(context)
        finally:
            load.stop()
            self.result.broken += [client.broken for client in (*load.clients, poisoner) if client.broken]

    def _is_calm(self, site: Site) -> bool:
        """Counts no further than it must, so that it does not slow down the workers that it waits for."""
        too_many = int(2 * self.options.rate)
        return site.execute(LATE, too_many)[0][0] < too_many and not site.execute(POISON_WAITING)[0][0]

    def _rate(self, site: Site, what: str) -> float:
        """Measures the effects per second."""
        (position,), began = site.execute(POSITION), time.monotonic()
        until = began + self.options.calm
        while (left := until - time.monotonic()) > 0:
            self.print_progress(f"{what}, {left:.0f} s more")
            time.sleep(min(left, 0.5))
        ((count,),) = site.execute(COUNT, *position)
        return float(count) / (time.monotonic() - began)

    def _orphans(self, site: Site) -> None:
        """Kills workers while they process a message, and measures when another worker starts it again."""
        for number in range(self.options.orphans):
            event_id = publish_nap(self.server, NAP_SECONDS)
            site.wait(lambda e=event_id: self._naps(site, e), 30 + self.options.lease, "somebody naps")
            first = self._naps(site, event_id)[0]
            send_signal(first["pid"], signal.SIGKILL)
            killed = time.time()
            self._wait(
                site, lambda e=event_id: len(self._naps(site, e)) > 1, f"orphan {number + 1} waits for its lease"
            )
            self.result.orphans.append(self._naps(site, event_id)[1]["at"] - killed)

    @staticmethod
    def _naps(site: Site, event_id: str) -> list[dict]:
        lines = map(json.loads, site.naps.read_text().splitlines())
        return [line for line in lines if line["event_id"] == event_id]

    def _settle(self, site: Site, context: FaultContext) -> None:
        """Waits until all work is done, with the dead letters that can be redriven."""
        self._wait(site, lambda: not site.execute(WAITING)[0][0], "the rest is being done")
        while redrive_once(context, "operator-last"):
            pass
        done = lambda: not site.execute(WAITING)[0][0] and not site.execute(REDRIVES_RUNNING)[0][0]  # noqa: E731
        self._wait(site, done, "what was mended is redriven")
        self._wait(site, lambda: self._all_ended(site, context), "every purchase comes to its end")

    def _all_ended(self, site: Site, context: FaultContext) -> bool:
        """Returns whether every purchase has ended and nothing can change one: no webhook, refund or delivery is
        pending.
        """
        assert site.payments is not None
        end_reservations()
        resume_all(context)
        quiet = not site.payments.waiting() and not site.execute(WAITING)[0][0]
        return quiet and not site.execute(UNENDED)[0][0]

    def _verify(self, site: Site, filled: SiteData) -> None:
        self.print_progress("reading the history")
        self.history.close()
        story = checks.ClientHistory.of(history.read(self.history.path))
        with self.server.connect() as session:
            found = facts.read_final_state(
                session, self.folder / "mails.jsonl", self.folder / "money.jsonl", filled.stock
            )
        self.result.violations = checks.check(story, found)
        self.result.counts = self.history.counts + Counter(
            {
                "acknowledged": len(story.acknowledged),
                "messages": len(found.log),
                "deliveries applied": sum(map(len, found.ledger.values())),
                "dead letters": len(found.dead_letters),
                "mails": len(found.mails),
                "outside effects": sum(call.what == "finished" for call in found.steady.calls),
                "begun again": len(began := [each.event_id for each in found.steady.calls if each.what == "began"])
                - len(set(began)),
                "tasks": len(found.steady.task_errors),
                **Counter(
                    f"tasks with {error}" for errors in found.steady.task_errors.values() for error in set(errors)
                ),
                "healthy messages": len(found.steady.waits),
                "longest wait": round(
                    max(steady.unexplained_seconds(story.steady, each) for each in found.steady.waits)
                ),
                "redriven": sum(len(ids) for _, ids in story.redriven),
                **sales.count_sales(found.sales),
            }
        )
        self.result.poison = Counter(kind for event_id, kind in story.poison.items() if event_id in found.log)
        self.result.exit_codes = {kept.name: dict(kept.ended) for kept in site.kept if kept.ended}

    def _wait(self, site: Site, condition: Callable[[], bool], what: str) -> None:
        """Waits until the condition is true; records an error if it takes too long."""

        def looked() -> bool:
            self.print_progress(what)
            try:
                return condition()
            except psycopg.Error:
                return False

        try:
            site.wait(looked, self.options.wait_timeout, what)
        except TimeoutError as late:
            self.result.broken.append(str(late))

    def _fault_summary(self, nemesis: Nemesis) -> str:
        struck = nemesis.counts
        total = sum(struck[fault] for fault in plan.FAULT_INTERVALS)
        return f"{struck['kill_worker']} workers killed, {struck['stop_postgres']} servers stopped, {total} faults"

    def print_progress(self, what: str) -> None:
        """Prints the progress: on a terminal in one line that changes, elsewhere every ten seconds."""
        now, counts = time.monotonic(), self.history.counts
        acknowledged = counts["prices ok events"] + counts["publish ok events"]
        line = f"{now - self._began:6.0f} s  {acknowledged:>8,} acknowledged  {what}"
        if sys.stdout.isatty():
            print(f"\r\033[K{line[: os.get_terminal_size().columns - 1]}", end="", flush=True)
        elif now - self._printed_at > 10 or not self._printed_at:
            self._printed_at = now
            print(line, flush=True)
