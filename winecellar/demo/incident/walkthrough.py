"""Walks through the incident: detect, diagnose, decide and redrive, with the product's own output.

The reader can decide anything in the admin at any time, so no step relies on what an earlier one has left.
"""

from __future__ import annotations

import shlex
import sys
from collections.abc import Callable
from contextlib import suppress
from datetime import timedelta
from io import StringIO
from pathlib import Path
from textwrap import indent

from django.conf import settings
from django.core.management import CommandError, call_command
from django.db import connection
from django.utils import timezone

from jobs.dead_letters import selectors
from jobs.incidents import monitor
from jobs.incidents.emails import compose_email
from jobs.incidents.selectors import open_incidents
from jobs.models import DeadLetter, Subscription
from jobs.models.dead_letters import Redrive
from jobs.subscriptions import load_routes
from pricing.events import PRICE_CHANGED
from pricing.models import Merchant, PriceHistory
from winecellar import embedded_postgres
from winecellar.demo.data.catalogue import OPERATOR
from winecellar.demo.incident.broken_release import MESSAGES, publish_broken_events
from winecellar.demo.report.terminal import TerminalOutput
from winecellar.demo.runner.processes import SiteExitedError, SiteProcess
from winecellar.demo.runner.signals import StopRequest, StopRequestedError, Waiting
from winecellar.demo.runner.startup import HOST, NotReadyError, SiteStarter

STEP_SECONDS = 90.0
ON_CALL = "price-pipeline on-call"
SELECTED = ("--origin", "mch_082")
# The subscriptions that check prices.
FAILING = [name for name, route in load_routes().items() if PRICE_CHANGED in route.subscribed_types and route.check]


class FailedError(Exception):
    """The incident did not go as planned."""


def run_walkthrough(*, port: int, folder: Path, stop: StopRequest) -> int:
    """Returns the exit code. Ends everything that it started."""
    output = TerminalOutput()
    with (folder / "lock").open("w") as lock:
        site = SiteProcess(folder, lock)
        waiting = Waiting(stop, site)
        try:
            site.start("winecellar.demo.incident.site", environment={"BIND": f"{HOST}:{port}"})
            SiteStarter(site, waiting, output.print_field).wait_for_web_server(port)
            Walkthrough(output, waiting, f"http://{HOST}:{port}").run()
        except (FailedError, NotReadyError, SiteExitedError) as error:
            output.print(f"\n{error}")
            return 1
        except StopRequestedError:
            return 130
        finally:
            connection.close()
            site.stop(lambda: not stop.urgent)
    return 0


class Walkthrough:
    def __init__(self, output: TerminalOutput, waiting: Waiting, address: str) -> None:
        self.output, self.waiting = output, waiting
        self.admin = f"{address}/admin/jobs/deadletter/"
        self.redrives_admin = f"{address}/admin/jobs/redrive/"

    def run(self) -> None:
        self.publish()
        for step in (self.detect, self.diagnose, self.redrive_too_early, self.redrive, self.discard):
            self.pause()
            step()

    def pause(self) -> None:
        """Gives the reader time for the admin, if there is a terminal."""
        self.waiting.check()
        if sys.stdin.isatty() and sys.stdout.isatty():
            self.output.print("\n  Press Enter to continue.")
            self.waiting.for_enter()

    def publish(self) -> None:
        self._print_title("A release goes wrong")
        self.output.print(
            f"  Feed adapter 4.1 has a bug: for 20 minutes, {MESSAGES} events of mch_082 have no new_price_usd."
        )
        publish_broken_events(Merchant.objects.get(pk="mch_082"), count=MESSAGES)
        self._wait_until(lambda: DeadLetter.objects.count() == len(FAILING) * MESSAGES, "dead-lettering")
        self.output.print(f"  {len(FAILING)} subscriptions cannot process them. Each has {MESSAGES} dead letters now.")
        self.output.print("\n  Follow the steps below, or do them yourself while this program waits for Enter:")
        self.output.print_field("in the admin", f"{self.admin} as {OPERATOR.email}, password {OPERATOR.password}")
        cluster = embedded_postgres.INCIDENT_DEMO
        self.output.print_field("in a terminal", f"unset DATABASE_URL; export WINECELLAR_PG_NAME={cluster}")

    def detect(self) -> None:
        self._print_title("Detect: 15 minutes later, the on-call gets an email")
        monitor.evaluate(timezone.now() + timedelta(minutes=16))
        incident = open_incidents().filter(alarm="dead-letters-undecided").first()
        if incident is None:
            self.output.print("  There is no email this time, because no dead letter is waiting for a decision.")
            return
        email = compose_email(incident)
        self._print_indented(f"Subject: {email.subject}\n\n{email.body}")

    def diagnose(self) -> None:
        self._print_title("Diagnose, without changing anything")
        self._run_command("groups")
        dead_letter = DeadLetter.objects.filter(subscription_name="price-history").earliest("id")
        self.output.print(f"\n  One of them in the admin: {self.admin}{dead_letter.pk}/change/")
        for field in selectors.load_details(dead_letter, now=timezone.now()).fields:
            if field.wrong:
                self.output.print(f"    {field.name}: {field.wrong}. Expected: {field.wanted}. Actual: {field.found}")

    def redrive_too_early(self) -> None:
        self._print_title("Redrive before the fix? All would fail again")
        self._run_command("redrive", *SELECTED, "--dry-run")

    def redrive(self) -> None:
        self._print_title("Adapter 4.2 is deployed: read the original requests again, and redrive")
        self._wait_for_redrives()
        self._run_command("readapt", *SELECTED, "--dry-run")
        self._run_command("readapt", *SELECTED, "--by", ON_CALL, "--note", "adapter 4.2 reads new_price_usd")
        self._wait_for_redrives()
        for redrive in Redrive.objects.exclude(ended_at=None).order_by("pk"):
            self._run_command("progress", str(redrive.pk))
        self.output.print(f"\n  The price history has {PriceHistory.objects.count()} of the {MESSAGES} prices.")

    def discard(self) -> None:
        self._print_title("Discard the last ones, which cannot be repaired")
        self._wait_for_redrives()
        done = Redrive.objects.filter(state=Redrive.State.DONE)  # a stopped one also leaves some that can be repaired
        for redrive in done.filter(dead_letters__waits_from__lte=timezone.now()).distinct():
            reason = ("--by", ON_CALL, "--note", "current prices are not affected")
            self._run_command("discard", "--redrive", str(redrive.pk), *reason)
        self._run_command("groups")
        self.output.print("\n  The runbook for a real incident: docs/runbooks/dead-letters.md")

    def _wait_for_redrives(self) -> None:
        """Waits until no redrive runs. Allows for its rate, since the reader may have chosen a low one."""
        while redrive := Redrive.objects.filter(ended_at=None).first():
            self._resume_subscriptions()
            page = f"{self.redrives_admin}{redrive.pk}/change/"
            self.output.print(f"\n  Waiting for redrive {redrive.pk}. You can watch or stop it at {page}")
            ended = Redrive.objects.filter(pk=redrive.pk).exclude(ended_at=None)
            planned_seconds = redrive.total / redrive.rate_per_second
            self._wait_until(ended.exists, "redrive", seconds=STEP_SECONDS + 2 * planned_seconds)

    def _resume_subscriptions(self) -> None:
        """Resumes what the reader has paused, since a redrive would wait for it forever."""
        for paused in Subscription.objects.exclude(paused_at=None):
            self._run_command("resume", paused.name, command="subscriptions")

    def _run_command(self, *words: str, command: str = "dead_letters") -> None:
        """Runs a management command and prints it with its output."""
        self.output.print(f"\n  $ {settings.MANAGE_COMMAND} {command} {shlex.join(words)}", "cyan")
        printed = StringIO()
        try:
            with suppress(SystemExit):  # a redrive that stopped
                call_command(command, *words, stdout=printed, stderr=printed)
        except CommandError as refusal:  # the reader has left nothing for this step
            printed.write(str(refusal))
        self._print_indented(printed.getvalue())

    def _print_indented(self, text: str) -> None:
        self.output.print(indent(text.rstrip(), "    "))

    def _wait_until(self, condition: Callable[[], bool], step: str, *, seconds: float = STEP_SECONDS) -> None:
        if not self.waiting.until(condition, seconds=seconds, interval=0.2):
            raise FailedError(f"The step “{step}” did not finish within {seconds:.0f} seconds.")

    def _print_title(self, text: str) -> None:
        self.output.print(f"\n{text}", "bold")
