from argparse import ArgumentParser
from dataclasses import replace
from typing import Any

from django.core.management.base import CommandError
from django.utils import timezone

from jobs.dead_letters.services import ActionRefusedError
from jobs.lib.plurals import count_of
from jobs.lib.time_format import utc
from jobs.management.options import name_option, report_errors_in_one_line, time_argument
from jobs.processes.command import QueueCommand
from jobs.task_list import store, texts
from jobs.task_list.filters import TaskFilter
from jobs.task_list.services import RETRY, TASK_ACTIONS, TaskAction, TaskRequest
from jobs.task_list.store import ListedStatus, ListedTask


class Command(QueueCommand):
    help = "List tasks, and retry, run or cancel all that match a filter."

    def add_arguments(self, parser: ArgumentParser) -> None:
        commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND", title="commands")
        listing = commands.add_parser("list", help=f"list the newest {store.PAGE_SIZE} tasks that match")
        _add_filters(listing, ListedStatus.values)
        for action in TASK_ACTIONS.values():
            subparser = commands.add_parser(action.name, help=action.description, description=action.description)
            _add_filters(subparser, [str(status) for status in action.statuses])
            subparser.add_argument("--ids", help="only the tasks with these IDs, separated by commas")
            subparser.add_argument("--all", action="store_true", help="all tasks; required if there is no filter")
            subparser.add_argument("--dry-run", action="store_true", help="count the tasks without changing anything")
            subparser.add_argument("--by", default="", help="your name (required, except for a dry run)")
            subparser.add_argument("--note", default="", help="the reason (required, except for a dry run)")
            if action is RETRY:
                subparser.add_argument("--told", help="who agreed that very old tasks may run a second time")
        report_errors_in_one_line(parser, *commands.choices.values())

    def handle(self, *, command: str, **options: Any) -> None:
        tasks = _read_filter(options)
        if command == "list":
            self._list(tasks)
            return
        if tasks == TaskFilter() and not options["all"]:
            raise CommandError("Use at least one filter, such as --task, or --all.")
        action, tasks = TASK_ACTIONS[command], replace(tasks, as_of=timezone.now())
        if options["dry_run"]:
            self._preview(action, tasks)
            return
        try:
            self._run(action, _read_request(tasks, options))
        except ActionRefusedError as error:
            raise CommandError(name_option(str(error), options)) from None

    def _list(self, tasks: TaskFilter) -> None:
        page = store.load_page(tasks)
        self.stdout.write("\n".join(map(_describe, page.tasks)) or "No tasks match.")
        if page.next_page:
            self.stderr.write("Older tasks match too. Use --until to see them.")

    def _preview(self, action: TaskAction, tasks: TaskFilter) -> None:
        counts = action.count(tasks)
        for (name, queue), count in counts.most_common():
            self.stdout.write(f"{count:>9,}  {name}  in the queue {queue}")
        effect = action.title.format(tasks=count_of(counts.total(), "task")).lower()
        self.stdout.write(f"This would {effect}. Nothing was changed.")

    def _run(self, action: TaskAction, request: TaskRequest) -> None:
        done, total = 0, action.count(request.tasks).total()
        for count in action.run(request):
            done += count
            if done < total:
                self.stderr.write(f"{done:,} of {total:,} done.")
        self.stdout.write(action.done.format(tasks=count_of(done, "task")) if done else action.not_applicable)


def _add_filters(parser: ArgumentParser, statuses: list[str]) -> None:
    parser.add_argument("--task", help="only this task, for example orders.tasks.export_customers")
    parser.add_argument("--queue", help="only those in this queue")
    parser.add_argument("--status", choices=statuses, help="only those with this status")
    parser.add_argument(
        "--since", type=time_argument, help="only those enqueued at or after this time, for example 2026-03-14T09:00Z"
    )
    parser.add_argument("--until", type=time_argument, help="only those enqueued at or before this time")


def _read_filter(options: dict[str, Any]) -> TaskFilter:
    """Returns the filter that the options describe. Refuses partial names and empty values."""
    # Nobody confirms what else a mistake would match.
    pairs = store.list_names_and_queues()
    for option, known in {"task": {pair.name for pair in pairs}, "queue": {pair.queue for pair in pairs}}.items():
        if options[option] is not None and options[option] not in known - {""}:
            names = ", ".join(sorted(known - {""})) or "none"
            raise CommandError(f"--{option}: there is no {option} {options[option]!r}. Known: {names}.")
    ids = options.get("ids")
    return TaskFilter(
        ids=() if ids is None else tuple(each.strip() for each in ids.split(",")),
        name=options["task"] or "",
        queue=options["queue"] or "",
        status=options["status"] or "",
        since=options["since"],
        until=options["until"],
    )


def _read_request(tasks: TaskFilter, options: dict[str, Any]) -> TaskRequest:
    if not options["by"].strip():
        raise CommandError("--by: give your name.")
    if not options["note"].strip():
        raise CommandError("--note: give a reason. It is saved in the audit log.")
    return TaskRequest(tasks, by=options["by"], note=options["note"], told=options.get("told") or "")


def _describe(task: ListedTask) -> str:
    status: str = task.status
    if task.awaited_key:
        status = f"{task.status} for its key"
    elif task.due_at:
        status = f"{task.status}, due {utc(task.due_at)}"
    arguments = texts.format_arguments(task.body)
    shown = arguments if len(arguments) <= 100 else f"{arguments[:99]}…"
    return f"{task.event_id}  {utc(task.enqueued_at)}  {task.queue}  {task.name}({shown})  {status}"
