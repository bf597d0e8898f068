from typing import Any

import structlog
from django.core.management.base import BaseCommand

from jobs.incidents.monitor import Monitor
from jobs.processes import loops, registry, supervisor

log = structlog.get_logger(__name__)


class Command(BaseCommand):
    help = (
        "Run the monitor until it is stopped. It checks jobs, processes, queue and database, and reports incidents. Run"
        " it on a different host from the scheduler."
    )

    stealth_options = ("heartbeat",)  # from the supervisor of `serve`

    def handle(self, *, heartbeat: supervisor.Heartbeat | None = None, **_: Any) -> None:
        stop = loops.StopSignal()
        monitor = Monitor(owner=registry.process_name())
        log.info("monitor.started")
        loops.run_loop(monitor.run_once, stop, on_error=monitor.failed, heartbeat=heartbeat)
        monitor.close()
