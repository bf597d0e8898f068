import shlex
import sys
import time
from argparse import SUPPRESS, ArgumentParser
from collections.abc import Callable
from datetime import datetime
from typing import Any

from django.core.management.base import CommandError

from jobs import labels
from jobs.conf import settings
from jobs.dead_letters import dry_run, selectors, services, store
from jobs.dead_letters.advice import advise
from jobs.dead_letters.filters import Selection
from jobs.dead_letters.services import ACTIONS, Action, UselessRedriveError
from jobs.lib import database
from jobs.lib.plurals import count_of
from jobs.lib.time_format import span, utc
from jobs.management.options import name_option, report_errors_in_one_line, time_argument
from jobs.messages import dumps
from jobs.models.dead_letters import DeadLetter, Redrive
from jobs.processes.command import QueueCommand

FILTERS = {
    "ids": "the numbers of dead letters, for example 12,13",
    "fingerprint": "only those with this error; `groups` shows the fingerprints",
    "subscription": "only those in this subscription",
    "origin": "only those from this sender, for example a customer's ID",
    "error": "only those with this error class, for example ValueError",
    "task": "only those of this task, for example orders.tasks.export_customers",
    "event_id": "only those of this event",
    "redrive": "only those of this redrive, for example the ones it did not send",
    "since": "only those that failed at or after this time, for example 2026-03-14T09:00Z",
    "until": "only those that failed at or before this time",
}
PARAMETERS: dict[str, tuple[Callable[[str], Any], str]] = {
    "told": (
        str,
        "who agreed that messages may be processed a second time; required if some of them are older than"
        f" {settings.LEDGER_RETENTION.days} days",
    ),
    "rate_per_second": (int, f"how many to send per second (default: {settings.REDRIVE_RATE})"),
    "stop_share": (
        float,
        f"stop when more than this share fails again; 0.1 means 10%% (default: {settings.REDRIVE_STOP_SHARE})",
    ),
    "wake_at": (time_argument, "postpone the decision until this time, for example 2026-03-14T09:00Z"),
    "to": (str, "the person who decides"),
}


REQUIRED = ("wake_at", "to")
MAX_CHECKED = 2_000  # the most dead letters checked to report how many can be sent and why others would fail


class Command(QueueCommand):
    help = (
        "Show dead letters (messages that could not be processed) and decide about them. The runbook"
        " dead-letters explains which action to choose."
    )

    def add_arguments(self, parser: ArgumentParser) -> None:
        commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND", title="commands")
        groups = commands.add_parser("groups", help="group dead letters by error, newest first")
        groups.add_argument("--all", action="store_true", help="include groups that need no decision")
        listing = commands.add_parser("list", help="list dead letters, newest first")
        listing.add_argument(
            "--decision",
            default="open",
            help="open (default), any, or one decision: redrive, readapt, discard, superseded, quarantine",
        )
        _add_filters(listing)
        commands.add_parser("show", help="show everything about one dead letter").add_argument(
            "number", type=int, metavar="NUMBER", help="the number of the dead letter"
        )
        for action in ACTIONS.values():
            subparser = commands.add_parser(action.name, help=action.description, description=action.description)
            _add_filters(subparser)
            subparser.add_argument(
                "--decision",
                choices=["quarantine"],
                help="only quarantined ones, which other filters leave out of a decision",
            )
            subparser.add_argument(
                "--dry-run", action="store_true", help="show what would happen without changing anything"
            )
            subparser.add_argument("--by", default="", help="your name (required, except for a dry run)")
            subparser.add_argument("--note", default="", help="the reason (required, except for a dry run)")
            for name in action.parameters:
                type_, words = PARAMETERS[name]
                option = f"--{name.replace('_', '-')}"
                subparser.add_argument(option, type=type_, help=words, required=name in REQUIRED)
            if action.redrives:
                subparser.add_argument(
                    "--wait", action="store_true", help="show the progress until the redrive ends, like `progress`"
                )
        text = "show the progress of a redrive until it ends; the exit code is 1 if it stopped"
        progress = commands.add_parser("progress", help=text, description=f"{text[0].upper()}{text[1:]}.")
        progress.add_argument("redrive", type=int, metavar="NUMBER", help="the number of the redrive")
        stop = commands.add_parser("stop", help="stop a redrive")
        stop.add_argument("redrive", type=int, metavar="NUMBER", help="the number of the redrive")
        stop.add_argument("--by", default="", help="your name (required)")
        stop.add_argument("--note", default="", help="the reason (required)")
        parser.add_argument("--json", action="store_true", help="print one JSON document")
        for subparser in commands.choices.values():
            subparser.add_argument("--json", action="store_true", default=SUPPRESS, help="print one JSON document")
        report_errors_in_one_line(parser, *commands.choices.values())

    def handle(self, *, command: str, **options: Any) -> None:
        now = database.now()
        try:
            match command:
                case "groups":
                    facts, text = _show_groups(now, undecided=not options["all"])
                case "list":
                    facts, text = _show_dead_letters(options)
                case "show":
                    facts, text = _show_details(options["number"], now)
                case "progress":
                    facts, text = self._follow(options["redrive"])
                case "stop":
                    facts, text = _stop(options["redrive"], options["by"], options["note"], now)
                case _ if options["dry_run"]:
                    facts, text = _preview(ACTIONS[command], options, now)
                case _:
                    facts, text = self._run_action(ACTIONS[command], options, now)
        except ValueError as error:
            raise CommandError(name_option(str(error), options)) from None
        self.stdout.write(dumps(facts) if options["json"] else text)
        if isinstance(facts, dict) and facts.get("state") == Redrive.State.STOPPED:
            sys.exit(1)

    def _run_action(self, action: Action, options: dict[str, Any], now: datetime) -> tuple[Any, str]:
        parameters = {**_parameters(action, options), "by": options["by"], "note": options["note"], "now": now}
        selection = _select(options)
        try:
            result = action.run(selection=selection, **parameters)
        except UselessRedriveError as error:
            raise ValueError(f"{error} {_what_helps(action, selection)}") from None
        changed, left_out, quarantined = len(result.ids), result.left_out, result.quarantined
        while result.rest and not action.redrives:
            self.stderr.write(f"{count_of(changed, 'dead letter')} done. Continuing.")
            result = action.run(selection=result.rest, **parameters)
            changed, left_out = changed + len(result.ids), left_out + result.left_out
        facts = {"action": action.name, "letters": changed, "left_out": left_out, "quarantined": quarantined}
        about_quarantined = ""
        if quarantined:
            about_quarantined = f" {services.describe_still_quarantined(quarantined)} {labels.HOW_TO_END_QUARANTINE}"
        if result.redrive is None:
            text = action.describe_result(changed, left_out=left_out, **_parameters(action, options))
            return facts, text + about_quarantined
        if result.rest:
            self.stderr.write("More dead letters match. Run the same command again when this redrive has ended.")
        id_ = result.redrive.pk
        text = services.describe_redrive(result) + about_quarantined
        if options["wait"]:
            self.stderr.write(text)
            return self._follow(id_)
        return {**facts, "redrive": id_}, f"{text} To follow it, run {_command(f'progress {id_}')}."

    def _follow(self, redrive_id: int) -> tuple[Any, str]:
        """Shows a redrive's progress until it ends, and how to continue with what it did not send."""
        shown = ""
        while True:
            run = Redrive.objects.filter(pk=redrive_id).first()
            if run is None:
                raise ValueError(f"There is no redrive {redrive_id}.")
            if run.ended_at:
                break
            if run.progress != shown:
                shown = run.progress
                self.stderr.write(shown)
            time.sleep(0.5)
        facts = {"redrive": run.pk, "state": run.state, "counts": run.counts, "because": run.stopped_because}
        lines = [f"{run.progress}.", f"Redrive {run.pk} is {run.get_state_display()}."]
        if run.stopped_because:
            lines[1] = f"Redrive {run.pk} stopped because {run.stopped_because}."
        for reason, count, example, _ in store.failures_again(run.pk):
            lines.append(f"Failed again ({count:,}): {_one_line(reason)}. Details: {_command(f'show {example}')}")
        facts["undecided"] = undecided = store.count_dead_letters(Selection(redrive=run.pk))
        is_stopped = run.state == Redrive.State.STOPPED
        if undecided and is_stopped and run.kind not in advise(Selection(redrive=run.pk)).useless:
            command = _command(f"{run.kind} --redrive {run.pk} --by NAME --note REASON --wait")
            lines.append(f"To continue with the other {undecided:,}, run {command}.")
        elif undecided:
            lines.append(_recommend(Selection(redrive=run.pk), undecided))
        if quarantined := store.count_quarantined(Selection(redrive=run.pk)).left_out:
            lines.append(services.describe_still_quarantined(quarantined))
        if others := store.other_subscriptions(Selection(redrive=run.pk), undecided=False):
            lines.append(f"The same messages also failed in {', '.join(others)}, and need a decision there.")
        return facts, "\n".join(lines)


def _command(words: str) -> str:
    """Returns a command of this installation, ready to be pasted."""
    return f"`{settings.MANAGE_COMMAND} dead_letters {words}`"


def _recommend(selection: Selection, count: int) -> str:
    """Returns the command that helps undecided dead letters now, or why none does."""
    advice = advise(selection)
    selected = "This dead letter" if selection.ids else count_of(count, "dead letter")
    selected += f" from {selection.origin}" if selection.origin else ""
    if advice.recommended is None:
        undecided = labels.NEEDS_DECISION if count == 1 else labels.NEED_DECISION
        text = (labels.NEED_FIX if advice.problem else undecided).format(selected=selected, reasons=advice.problem)
        how = labels.HOW_TO_LIST.format(command=_command(f"list {_filters(selection)}"))
        return text if selection.ids else f"{text} {how}"
    name, kind = advice.recommended.name, advice.recommended.redrives
    scope = "one" if count == 1 else "all"
    if kind is None:
        text = f"{labels.CANNOT_BE_REPAIRED.format(selected=selected, reasons=advice.problem)} {advice.loss}".rstrip()
        selection = selection if selection.ids or selection.redrive else store.exclude_newer(selection)
    elif count > MAX_CHECKED:
        text = labels.TOO_MANY_TO_CHECK.format(selected=selected)
    elif (check := dry_run.check_selection(selection, kind=kind, now=database.now())).would_fail:
        text = labels.SOME_CAN_BE_SENT.format(
            selected=selected, sendable=check.sendable, caveat=check.caveat, failing=check.would_fail, reasons=check.why
        )
        scope = "rest"
    else:
        text = labels.ALL_CAN_BE_SENT.format(selected=selected, caveat=check.caveat)
    command = f"dead_letters {name} {_filters(selection)} --by NAME --note REASON{' --wait' if kind else ''}"
    return f"{text} {labels.HOW_TO_RUN[name, scope]}\n    {settings.MANAGE_COMMAND} {command}"


def _filters(selection: Selection) -> str:
    """Returns a selection as options."""
    return " ".join(
        f"--{name.replace('_', '-')} {shlex.quote(value)}"
        for name, value in selection.as_query().items()
        if name != "decision"
    )


def _add_filters(parser: ArgumentParser) -> None:
    for name, words in FILTERS.items():
        parser.add_argument(f"--{name.replace('_', '-')}", default="", help=words)


def _select(options: dict[str, Any]) -> Selection:
    """Returns the selection without dead letters that arrive later, so that the action matches the count shown."""
    return Selection.from_query({**options, "up_to": store.last_id() or 1})


def _stop(redrive_id: int, by: str, note: str, now: datetime) -> tuple[Any, str]:
    stopped = services.stop(redrive_id=redrive_id, by=by, note=note, now=now)
    return {"stopped": stopped}, "The redrive is stopping." if stopped else f"Redrive {redrive_id} is not running."


def _parameters(action: Action, options: dict[str, Any]) -> dict[str, Any]:
    return {name: options[name] for name in action.parameters if options[name] is not None}


def _what_helps(action: Action, selection: Selection) -> str:
    """Names the actions for dead letters that a redrive cannot help."""
    assert action.redrives
    names = [f"`{each.name}`" for each in services.alternatives(selection, kind=action.redrives)]
    return f"You can fix the cause and deploy it, or use {', '.join(names[:-1])} or {names[-1]}."


def _preview(action: Action, options: dict[str, Any], now: datetime) -> tuple[Any, str]:
    """Describes what an action would do."""
    selection, parameters = _select(options), _parameters(action, options)
    services.check(action, selection=selection, now=now, **parameters)
    quarantines = services.describe_quarantines(action, selection)
    if action.redrives is None:
        is_superseded = action.name == "superseded"
        count = (
            services.count_superseded(selection) if is_superseded else services.count_dead_letters(action, selection)
        )
        facts = {"action": action.name, "letters": count}
        if not count:
            nothing = "This would change nothing: no dead letters match that need this action."
            return facts, " ".join([nothing, *quarantines])
        return facts, " ".join([action.describe_effect(count, **parameters), *quarantines, "Nothing was changed."])
    result = dry_run.check_selection(selection, kind=action.redrives, now=now)
    facts = {
        "kind": result.kind,
        "total": result.total,
        "would_pass": result.sendable,  # they pass the check, and may still fail
        "unchecked": result.unchecked,
        "would_fail": result.would_fail,
        "because": [vars(reason) for reason in result.sorted_reasons],
        "in_ledger": result.in_ledger,
        "superseded": result.superseded,
        "older_than_the_ledger": result.old,
        "unknown_to_this_release": result.unknown,
    }
    sentences = [result.summary, *result.notes, *quarantines]
    if result.total and not result.sendable:
        sentences.append(_what_helps(action, selection))
    return facts, " ".join([*sentences, "Nothing was changed."])


def _one_line(reason: str, longest: int = 150) -> str:
    return " ".join(reason.split())[:longest]


def _with_task(task: str, error: str) -> str:
    return f"{task}: {error}" if task else error


def _show_groups(now: datetime, *, undecided: bool) -> tuple[Any, str]:
    groups = store.load_groups(undecided=undecided, now=now)
    lines = []
    for g in groups:
        origins = f"  from {', '.join(g.some_origins)}" if g.some_origins else ""
        lines += [
            f"{g.fingerprint}  {g.waiting:>7,} of {g.count:,} undecided  {g.subscription}  "
            f"last {span(now - g.last)} ago{origins}",
            f"    {_with_task(g.task, g.error_class)}: {_one_line(g.reason)}",
        ]
    facts = [{**g._asdict(), "first": g.first.isoformat(), "last": g.last.isoformat()} for g in groups]
    if largest := selectors.find_largest_problem(groups):
        lines += ["", _recommend(*largest)]
    if not lines:
        lines = ["No dead letters need a decision."]
    if quarantined := store.count_quarantined(Selection()).left_out:
        lines += ["", f"Quarantined: {quarantined:,}. To see them, run {_command('list --decision quarantine')}."]
    return facts, "\n".join(lines)


def _show_dead_letters(options: dict[str, Any]) -> tuple[Any, str]:
    decision = "" if options["decision"] == "any" else options["decision"]
    dead_letters = store.load_page(Selection.from_query({**options, "decision": decision})).dead_letters
    reasons = store.latest_reasons(dead_letters)
    lines = [
        f"{dead_letter.pk:>8}  {utc(dead_letter.dead_lettered_at)}  {dead_letter.subscription_name}  "
        f"{dead_letter.event_id}  {dead_letter.state or 'undecided'}  "
        f"{_with_task(dead_letter.task, _one_line(reasons[dead_letter.pk], 80))}"
        for dead_letter in dead_letters
    ]
    facts = [
        {"id": dead_letter.pk, "event_id": dead_letter.event_id, "subscription": dead_letter.subscription_name,
         "decision": dead_letter.decision, "reason": dead_letter.reason, "latest_reason": reasons[dead_letter.pk],
         "origin": dead_letter.origin, "task": dead_letter.task,
         "dead_lettered_at": dead_letter.dead_lettered_at.isoformat()}
        for dead_letter in dead_letters
    ]  # fmt: skip
    return facts, "\n".join(lines) or "No dead letters match."


def _show_details(dead_letter_id: int, now: datetime) -> tuple[Any, str]:
    dead_letter = DeadLetter.objects.filter(pk=dead_letter_id).first()
    if dead_letter is None:
        raise ValueError(f"There is no dead letter {dead_letter_id}.")
    details = selectors.load_details(dead_letter, now=now)
    wrong = [field for field in details.fields if field.wrong]
    facts = {
        "id": dead_letter.pk, "event_id": dead_letter.event_id, "subscription": dead_letter.subscription_name,
        "reason": dead_letter.reason, "receive_count": dead_letter.receive_count, "failures": dead_letter.failures,
        "body": details.body, "wrong": [vars(field) for field in wrong], "decision": dead_letter.decision,
        "raw_body": details.raw.text if details.raw else None, "superseded": details.is_superseded,
        "journey": [[time.isoformat(), text] for time, text in details.timeline], "task": dead_letter.task,
    }  # fmt: skip
    lines = [str(dead_letter), _with_task(dead_letter.task, f"{dead_letter.error_class}: {dead_letter.reason}")]
    lines += [f"Attempts: {dead_letter.receive_count}", details.body, *(["Problems:"] if wrong else [])]
    lines += [f"  {field.name}: {field.wrong}. Expected: {field.wanted}. Actual: {field.found}" for field in wrong]
    lines += ["History:", *(f"  {utc(time)}  {text}" for time, text in details.timeline)]
    if dead_letter.is_quarantined:
        by = selectors.username(dead_letter.decided_by)
        lines += ["", f"It is {dead_letter.state}, by {by}: {dead_letter.note}"]
    elif dead_letter.waits_from:
        lines += ["", _recommend(Selection(ids=(dead_letter.pk,)), 1)]
    return facts, "\n".join(lines)
