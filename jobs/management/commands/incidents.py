from argparse import ArgumentParser
from functools import partial
from typing import Any

from django.core.management.base import CommandError

from jobs.dead_letters.selectors import username
from jobs.incidents import store as incidents_store
from jobs.incidents.runbooks import runbook_path
from jobs.incidents.selectors import current_state, last_checked_at, list_symptoms, open_incidents
from jobs.lib import database
from jobs.lib.time_format import utc
from jobs.models import Incident
from jobs.processes.command import QueueCommand


class Command(QueueCommand):
    help = "Show the open incidents with their runbooks, or acknowledge or resolve one."

    def add_arguments(self, parser: ArgumentParser) -> None:
        actions = parser.add_subparsers(dest="action", title="actions", metavar="ACTION")
        actions.add_parser("list", help="show the open incidents (default)")
        for name, help_text in (
            ("acknowledge", "record that you are working on an incident"),
            ("resolve", "close an incident. It reopens if the problem comes back"),
        ):
            action = actions.add_parser(name, help=help_text)
            action.add_argument("id", type=int, metavar="NUMBER", help="the number of the incident")
            action.add_argument("--by", required=True, help="your name")

    def handle(self, *, action: str | None, **options: Any) -> None:
        if action in {"acknowledge", "resolve"}:
            by = str(options["by"]).strip()
            if not by:
                raise CommandError("--by: give your name.")
            act = incidents_store.acknowledge if action == "acknowledge" else incidents_store.resolve
            if not act(incident_id=options["id"], by=by):
                raise CommandError(self._why_not(options["id"]))
        found = open_incidents().order_by("id")
        describe = partial(current_state, now=database.now(), checked_at=last_checked_at())
        for i in found:
            seen = f", acknowledged by {username(i.acknowledged_by)}" if i.acknowledged_at else ""
            text = describe(i).description
            self.stdout.write(f"{i.pk:>6}  {i.severity}  {i.alarm}, {i.subject}: {text}")
            for symptom in (each for each in list_symptoms(i) if not each.closed_at):
                text = describe(symptom).description
                self.stdout.write(f"        Symptom: {symptom.alarm}, {symptom.subject}: {text}")
            self.stdout.write(f"        Since {utc(i.since)}{seen}. Runbook: {runbook_path(i.alarm)}")
        if not found:
            self.stdout.write("No open incidents.")

    @staticmethod
    def _why_not(incident_id: int) -> str:
        incident = Incident.objects.filter(pk=incident_id).first()
        if incident is None:
            return f"There is no incident {incident_id}."
        if incident.state == "suspected":
            return f"Incident {incident_id} is not open yet."
        if incident.state == "symptom":
            return f"Incident {incident_id} is a symptom of incident {incident.cause_id}."
        return f"Incident {incident_id} is already {incident.state}."
