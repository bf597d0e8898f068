from typing import Any

from django.db import Error

from jobs.incidents.monitor import Monitor
from jobs.lib import logs
from jobs.lib.logs import Logger
from jobs.processes import loops, registry, subprocesses, supervisor
from jobs.processes.command import ProcessCommand

log = Logger(__name__)


class Command(ProcessCommand):
    help = (
        "Run the monitor until it is stopped. It checks jobs, processes, queue and database, and reports incidents. Run"
        " it on a different host from the scheduler."
    )

    stealth_options = ("heartbeat",)  # from the supervisor of `serve` or `run_worker`

    def handle(self, *, heartbeat: supervisor.Heartbeat | None = None, **_: Any) -> None:
        subprocesses.require_unix()
        logs.show_progress()
        stop = loops.StopSignal()
        monitor = Monitor(owner=registry.process_name())
        log.info("monitor.started")
        loops.run_loop(monitor.run_once, stop, heartbeat=heartbeat)
        try:
            monitor.close()
        except Error as error:
            log.warning("monitor.stopped_without_database", error=type(error).__name__)
