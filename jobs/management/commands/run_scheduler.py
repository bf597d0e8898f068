from typing import Any

from django.db import Error

from jobs.conf import settings
from jobs.lib import database, logs
from jobs.lib.garbage_collection import freeze_loaded_objects
from jobs.lib.logs import Logger
from jobs.processes import loops, registry, subprocesses, supervisor
from jobs.processes.command import ProcessCommand
from jobs.scheduler.job import load_schedule
from jobs.scheduler.run_processes import RunProcesses
from jobs.scheduler.scheduler import Scheduler

log = Logger(__name__)


class Command(ProcessCommand):
    help = "Run the scheduled jobs until stopped. Several schedulers can run at the same time."

    stealth_options = ("heartbeat",)  # from the supervisor of `serve` or `run_worker`

    def handle(self, *, heartbeat: supervisor.Heartbeat | None = None, **_: Any) -> None:
        subprocesses.require_unix()
        subprocesses.set_up_processes(logs.show_progress)
        stop = loops.StopSignal()
        freeze_loaded_objects()
        processes = RunProcesses(limit=settings.SCHEDULER_RUNS_AT_ONCE)
        scheduler = Scheduler(load_schedule(), processes, owner=registry.process_name())
        opened = False

        def step() -> float:
            nonlocal opened
            if not opened:
                scheduler.open()
                opened = True
            return scheduler.step(database.now())

        loops.run_loop(step, stop, heartbeat=heartbeat)
        try:
            processes.stop()
            scheduler.close()
        except Error as error:  # the locks of its runs expire by themselves
            log.warning("scheduler.stopped_without_database", error=type(error).__name__)
