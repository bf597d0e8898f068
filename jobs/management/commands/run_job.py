from argparse import ArgumentParser
from datetime import datetime
from typing import Any

from django.core.management.base import CommandError

from jobs.lib import database
from jobs.lib.time_format import utc
from jobs.processes import loops, registry
from jobs.processes.command import ProcessCommand
from jobs.scheduler import control
from jobs.scheduler.job import Job, load_schedule
from jobs.scheduler.runner import RunResult


class Command(ProcessCommand):
    help = "Run a scheduled job now, or repeat its runs of past days. It never runs twice at the same time."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("name", help="the name of the job")
        self.add_slot_arguments(parser)

    def add_slot_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument(
            "--for",
            dest="slot",
            help="the day or the time of the run: 2026-03-14 or 2026-03-14T02:00Z (default: the latest run)",
        )
        parser.add_argument("--from", dest="first", help="the first day or time of several runs")
        parser.add_argument("--to", dest="last", help="the last day or time of several runs")

    def handle(self, *, name: str, **when: str | None) -> None:
        jobs = load_schedule()
        if name not in jobs:
            raise CommandError(f"There is no job {name}. Jobs: {', '.join(jobs)}.")
        try:
            slots = control.parse_slots(jobs[name], when["slot"], when["first"], when["last"], now=database.now())
            results = self._run(jobs[name], slots)
        except (ValueError, control.JobRunningError) as error:
            raise CommandError(str(error)) from None
        if set(results) - {RunResult.RAN, RunResult.ENQUEUED, RunResult.REQUESTED}:
            raise CommandError("Some runs did not complete. The log and the job's runs in the admin show the reasons.")

    def _run(self, job: Job, slots: list[datetime]) -> list[RunResult]:
        results = []
        for slot, result in control.run_manually(
            job,
            slots,
            owner=registry.process_name(),
            by="command",
            on_progress=self._show_progress,
            stopped_by=loops.stopped_by_signal,
        ):
            self.stdout.write(f"{job.name}, run of {utc(slot)}: {result.value}")
            results.append(result)
        return results

    def _show_progress(self, done: int, total: int | None, counts: dict[str, Any]) -> None:
        details = ", ".join(f"{name} {value}" for name, value in counts.items())
        out_of = f" of {total:,}" if total is not None else ""
        self.stderr.write(f"{done:,}{out_of}{f' ({details})' if details else ''}")
