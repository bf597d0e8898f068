import sys
from argparse import ArgumentParser
from functools import partial
from typing import Any

from django.core.management import CommandError

from jobs.lib import logs
from jobs.lib.database.leftovers import let_server_watch_us
from jobs.lib.plurals import count_of
from jobs.management.commands import run_scheduler, run_watchman
from jobs.metrics.reporter import report_counts
from jobs.processes import reloader
from jobs.processes.command import ProcessCommand, run_command
from jobs.processes.liveness import LivenessServer
from jobs.processes.loops import retry_until_database_answers
from jobs.processes.subprocesses import exit_now, require_unix, set_up_processes
from jobs.processes.supervisor import WORKER, Heartbeat, Program, Supervisor
from jobs.worker.external.children.handler import ChildLimits
from jobs.worker.process.draining import drain
from jobs.worker.process.preloading import import_task_modules, index_urls
from jobs.worker.process.selection import UnknownNameError, select_subscriptions
from jobs.worker.process.worker import Worker


class Command(ProcessCommand):
    help = "Process messages until stopped (SIGTERM or Ctrl-C). Several workers can run at the same time, on any host."
    stealth_options = ("heartbeat",)  # from the supervisor of `serve`

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument(
            "subscriptions",
            nargs="*",
            help="process only these subscriptions or queues of tasks, and redrives (default: all)",
        )
        parser.add_argument(
            "--with-scheduler", action="store_true", help="run the scheduler and the monitor too, for a small project"
        )
        parser.add_argument("--reload", action="store_true", help="restart when the code changes, for development")
        parser.add_argument("--until-empty", action="store_true", help="stop when the queue is empty")
        parser.add_argument(
            "--unsupervised", action="store_true", help="run one process, without a supervisor that restarts it"
        )
        parser.add_argument(
            "--health-check",
            metavar="[HOST:]PORT",
            help="answer over HTTP whether this worker is alive, for example to `python -m jobs.health PORT`",
        )
        parser.add_argument(
            "--max-tasks", type=int, metavar="N", help="replace a process for tasks after so many (default: never)"
        )
        parser.add_argument(
            "--max-memory",
            type=int,
            default=ChildLimits.megabytes,
            metavar="MB",
            help="replace a process for tasks when it has grown by so much (default: %(default)s)",
        )

    def execute(self, *args: Any, **options: Any) -> Any:
        if options["reload"] and not reloader.is_reloaded():
            options["skip_checks"] = True  # each reloaded process checks, and the next change may repair the code
        return super().execute(*args, **options)

    def handle(
        self,
        *,
        subscriptions: list[str],
        with_scheduler: bool,
        reload: bool,
        until_empty: bool,
        unsupervised: bool,
        health_check: str | None,
        max_tasks: int | None,
        max_memory: int,
        heartbeat: Heartbeat | None = None,
        **_: Any,
    ) -> None:
        if (with_scheduler or reload) and (until_empty or unsupervised):
            raise CommandError("--with-scheduler and --reload cannot be combined with --until-empty or --unsupervised.")
        if health_check is not None and (until_empty or unsupervised):
            raise CommandError("--health-check cannot be combined with --until-empty or --unsupervised.")
        if max_memory < 1 or (max_tasks is not None and max_tasks < 1):
            raise CommandError("--max-tasks and --max-memory must be 1 or more.")
        if reload and not reloader.is_reloaded():
            require_unix()
            logs.show_progress()
            sys.exit(reloader.Reloader().run())
        try:
            subscriptions = select_subscriptions(subscriptions)
        except UnknownNameError as error:
            raise CommandError(str(error)) from error
        if until_empty:
            self.stdout.write(f"{count_of(drain(subscriptions or None, seconds=24 * 3600), 'message')} processed.")
            report_counts()
            return
        require_unix()
        set_up_processes(logs.show_progress)
        lifeline = reloader.join_reloader() if reload else None
        import_task_modules(subscriptions)
        index_urls()
        work = partial(_work, subscriptions, ChildLimits(max_tasks, max_memory))
        if unsupervised or heartbeat:
            exit_now(work(heartbeat or Heartbeat(None)))  # effects that were requeued must not run on
        programs = [Program(WORKER, work)]
        if with_scheduler:
            programs.append(Program("scheduler", partial(run_command, run_scheduler.Command)))
            programs.append(Program("monitor", partial(run_command, run_watchman.Command)))
        sys.exit(Supervisor(*programs, lifeline=lifeline, liveness_server=_listen(health_check)).run())


def _listen(address: str | None) -> LivenessServer | None:
    try:
        return None if address is None else LivenessServer(address)
    except (OSError, ValueError) as error:
        raise CommandError(f"--health-check cannot listen at {address!r}: {error}.") from None


def _work(subscriptions: list[str], limits: ChildLimits, heartbeat: Heartbeat) -> int:
    set_up_processes(let_server_watch_us)
    make_worker = partial(Worker, subscriptions or None, heartbeat, limits=limits)
    return retry_until_database_answers(make_worker, heartbeat).run()
