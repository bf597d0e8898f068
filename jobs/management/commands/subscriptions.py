from argparse import ArgumentParser, ArgumentTypeError
from datetime import datetime, timedelta
from typing import Any

from django.core.management.base import CommandError
from django.utils import timezone

from jobs import maintenance
from jobs.conf import settings
from jobs.dead_letters.filters import parse_time
from jobs.incidents.snapshot import read_subscriptions
from jobs.lib import database
from jobs.lib.plurals import count_of
from jobs.lib.time_format import span
from jobs.models import Breaker, Subscription
from jobs.processes.command import QueueCommand
from jobs.queue import message_log
from jobs.worker.external import circuit_breaker

LIMITS = ("batch", "concurrency", "rate_per_second")


class Command(QueueCommand):
    help = "Show the subscriptions, or change one. Changes take effect at once, without a restart."

    def add_arguments(self, parser: ArgumentParser) -> None:
        actions = parser.add_subparsers(dest="action", title="actions", metavar="ACTION")
        for action, text in [("pause", "stop processing a subscription"), ("resume", "continue processing")]:
            switch = actions.add_parser(action, help=text)
            switch.add_argument("name")
            switch.add_argument("--by", default="", help="your name, for the audit log")
        retry = actions.add_parser("retry", help="close a circuit breaker and send waiting messages now")
        retry.add_argument("breaker", help="the name of the circuit breaker, for example mail")
        limit = actions.add_parser("limit", help="set limits; 'route' restores the value in the code")
        limit.add_argument("name")
        limit.add_argument("--batch", type=_integer, metavar="N", help="messages per batch")
        limit.add_argument(
            "--concurrency", type=_integer, metavar="N", help="batches or external calls at a time, per worker"
        )
        limit.add_argument("--rate-per-second", type=_number, metavar="N", help="messages per second, for all workers")
        remove = actions.add_parser(
            "remove", help="remove a subscription that the code no longer declares, with its queue"
        )
        remove.add_argument("name")
        partitions = actions.add_parser(
            "repartition", help="change the number of partitions; the order of messages is kept"
        )
        partitions.add_argument("name")
        partitions.add_argument("partitions", type=int, help="the new number of partitions")
        replay = actions.add_parser("replay", help="queue logged messages that it has not processed")
        replay.add_argument("name")
        replay.add_argument(
            "--since", required=True, type=_time, help="the first message's time, for example 2026-03-14T00:00Z"
        )
        replay.add_argument(
            "--told",
            default="",
            help="who agreed that messages may be processed a second time; required if some of them are older than"
            f" {settings.LEDGER_RETENTION.days} days",
        )

    def handle(self, *, action: str | None, **options: Any) -> None:
        name = options.get("name")
        if name and not Subscription.objects.filter(name=name).exists():
            known = ", ".join(Subscription.objects.values_list("name", flat=True))
            raise CommandError(f"There is no subscription {name}. Subscriptions: {known}.")
        try:
            self._act(action, options)
        except ValueError as error:
            raise CommandError(str(error)) from None
        self._show()

    def _act(self, action: str | None, options: dict[str, Any]) -> None:
        match action:
            case "pause":
                maintenance.pause(name=options["name"], by=options["by"] or "command")
            case "resume":
                maintenance.resume(name=options["name"], by=options["by"] or "command")
            case "retry":
                if not circuit_breaker.close(options["breaker"]):
                    raise ValueError(f"No open circuit breaker is called {options['breaker']}.")
            case "limit":
                given = {f: options[f] for f in LIMITS if options[f] is not None}
                maintenance.limit(name=options["name"], **{f: None if v == "route" else v for f, v in given.items()})
            case "remove":
                removed = maintenance.remove(name=options["name"])
                self.stdout.write(f"Removed {options['name']} with {count_of(removed, 'waiting message')}.")
            case "repartition":
                moved = maintenance.repartition(
                    name=options["name"], partitions=options["partitions"], on_wait=self._waiting
                )
                self.stdout.write(f"Moved {count_of(moved, 'waiting message')}.")
            case "replay":
                queued = maintenance.replay(
                    name=options["name"], since=options["since"], told=options["told"], progress=self._progress
                )
                self.stdout.write(f"Queued {count_of(queued, 'message')}.")

    def _show(self) -> None:
        by_name = {metrics.name: metrics for metrics in read_subscriptions(database.now())}
        name_width = max(map(len, by_name), default=0)
        for s in Subscription.objects.order_by("name"):
            metrics = by_name[s.name]
            age = f"oldest {span(metrics.age)}" if metrics.depth else "empty"
            limits = ", ".join(f"{field} {value}" for field in LIMITS if (value := getattr(s, field)) is not None)
            partitions = count_of(s.partitions, "partition")
            self.stdout.write(
                f"{s.name:<{name_width}}  {'paused' if s.paused_at else 'active':<8}{metrics.depth:>9} waiting  "
                f"{metrics.total('in_flight'):>6} in flight  {age:<16}{partitions:>15}  {limits}"
            )

        for b in Breaker.objects.filter(opened_at__isnull=False):
            self.stdout.write(
                f"{b.name} has been unavailable since {b.opened_at:%H:%M:%S} UTC. The next test request is sent at"
                f" {b.probe_at:%H:%M:%S} UTC. Last error: {b.reason}"
            )
        for type_, count in message_log.unsubscribed(timezone.now() - timedelta(days=1)).items():
            messages = count_of(count, "message")
            self.stdout.write(
                f"No subscription received the {messages} of type {type_} in the last day. The log keeps all messages."
            )

    def _waiting(self, running: int) -> None:
        self.stderr.write(f"Waiting for {count_of(running, 'running effect')}. The subscription is paused meanwhile.")

    def _progress(self, queued: int) -> None:
        self.stderr.write(f"{queued:,} queued")


def _integer(text: str) -> int | str:
    try:
        return text if text == "route" else int(text)
    except ValueError:
        raise ArgumentTypeError(f"{text!r} is not a whole number. Use a number or 'route'.") from None


def _number(text: str) -> float | str:
    try:
        return text if text == "route" else float(text)
    except ValueError:
        raise ArgumentTypeError(f"{text!r} is not a number. Use a number or 'route'.") from None


def _time(text: str) -> datetime:
    try:
        return parse_time(text)
    except ValueError:
        raise ArgumentTypeError(f"{text!r}: give a time with its time zone, for example 2026-03-14T00:00Z.") from None
