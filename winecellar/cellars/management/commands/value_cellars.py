"""Runs the nightly valuation by hand."""

from argparse import ArgumentParser
from typing import Any

from jobs.management.commands import run_job


class Command(run_job.Command):
    help = "Value every cellar as of 02:00 UTC, under the lock of the nightly job. Refuses while that job is running."

    def add_arguments(self, parser: ArgumentParser) -> None:
        self.add_slot_arguments(parser)

    def handle(self, **options: Any) -> None:
        super().handle(name="value-cellars", **options)
