from argparse import ArgumentParser
from collections.abc import Iterator, Sequence
from dataclasses import asdict
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any

from django.core.management.base import CommandError

from jobs.event_history import selectors
from jobs.event_history.selectors import EventHistory
from jobs.event_history.timeline import SubscriptionTimeline
from jobs.exact_json import dumps, dumps_readable
from jobs.hooks import load_event_history_hooks
from jobs.processes.command import QueueCommand

# The names that fields have in the output of --json.
JSON_NAMES = {
    "dead_letter_id": "letter",
    "message": "leg",
    "timelines": "lanes",
    "summary": "now",
    "description": "what",
}


class Command(QueueCommand):
    help = "Show the history of an event: what each subscription did with it, and which messages followed from it."

    def add_arguments(self, parser: ArgumentParser) -> None:
        hint = load_event_history_hooks().search_hint
        parser.add_argument("text", help=f"an event ID, a trace ID or a request ID. {hint}")
        parser.add_argument("--json", action="store_true", help="print one JSON document")

    def handle(self, *, text: str, json: bool, **options: Any) -> None:
        try:
            found = selectors.find_events(text)
        except ValueError as error:
            raise CommandError(str(error)) from None
        history = selectors.load_event_history(found[0].event_id) if len(found) == 1 else None
        if history:
            facts, lines = asdict(history, dict_factory=_with_json_names), _format_history(history)
        elif found:
            facts = {"found": [vars(event) for event in found]}
            lines = (f"{event.event_id}  {_format_time(event.at)}  {event.why}" for event in found)
        else:
            raise CommandError(f"No event found for {text}. Check the ID.")
        self.stdout.write(dumps_readable(facts, write_value=_write_value) if json else "\n".join(lines))


def _with_json_names(fields: list[tuple[str, Any]]) -> dict[str, Any]:
    return {JSON_NAMES.get(name, name): value for name, value in fields}


def _write_value(value: Any) -> str:
    """Returns the JSON of one value. Of those that JSON lacks, all but datetimes are written as Python prints them."""
    return dumps(value if isinstance(value, str | int | float | Decimal | datetime | None) else str(value))


def _format_history(history: EventHistory) -> Iterator[str]:
    message = history.message
    yield history.event_id
    if message:
        yield f"  published {_format_time(message.published_at)} as {message.type}, key {message.key}"
    else:
        yield "  The message is not in the log. It was deleted, or it could not be published."
    if message and message.task:
        yield f"  task {message.task}({history.task_arguments})"
    yield from (f"  published again {_format_time(time)}" for time in history.published_again)
    yield from (f"  re-adapted {_format_time(time)}" for time in history.readapted)
    yield from (f"  {fact.name}: {fact.value}" for fact in history.origin)
    if history.caused_by:
        yield f"  caused by {history.caused_by}"
    if history.trace_id:
        yield f"  trace {history.trace_id}"
    yield from _format_timelines(history.timelines, "")
    for section in history.sections:
        yield from ("", section.title)
        for note in section.notes:
            yield f"  {_format_time(note.at) if note.at else 'now'}  {note.description}"
        if not section.notes:
            yield f"  {section.empty}"
        if section.more:
            yield "  Only the first ones are shown."
    if history.follow_ups:
        total = f"more than {history.counted}" if history.more else str(history.counted)
        yield from ("", f"Follow-up messages: {len(history.follow_ups)} of {total}")
        for follow_up in history.follow_ups:
            published = _format_time(follow_up.published_at)
            yield f"  {follow_up.event_id} {follow_up.task or follow_up.type}, key {follow_up.key}, {published}"
            yield from _format_timelines(follow_up.timelines, "  ")
    yield from ("", "Limits of this history")
    yield from (f"  {line}" for line in history.not_kept)


def _format_timelines(timelines: Sequence[SubscriptionTimeline], indent: str) -> Iterator[str]:
    for timeline in timelines:
        yield from ("", f"{indent}{timeline.subscription}: {timeline.state.label}. {timeline.summary}")
        for step in timeline.steps:
            yield f"{indent}  {_format_time(step.at)}  {step.state.label:<13}  {step.description}"


def _format_time(time: datetime | None) -> str:
    return f"{time.astimezone(UTC):%Y-%m-%d %H:%M:%S.%f} UTC" if time else "time unknown"
