"""Provides the bases of the queue's commands."""

import os
import signal
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.core.management import call_command
from django.core.management.base import BaseCommand, CommandError

from jobs.lib import tracing
from jobs.lib.database import require_postgres
from jobs.lib.database.process_connections import as_queue_process
from jobs.processes.supervisor import Heartbeat


class QueueCommand(BaseCommand):
    """A command that uses the queue's tables."""

    def execute(self, *args: Any, **options: Any) -> Any:
        try:
            require_postgres()
        except ImproperlyConfigured as error:
            raise CommandError(error) from None
        return super().execute(*args, **options)


class ProcessCommand(QueueCommand):
    """A command that runs handlers or jobs, in threads or processes with connections of their own.

    It may wait for its database, or start it, and so must get past the system checks without it.
    """

    def execute(self, *args: Any, **options: Any) -> Any:
        if os.getpid() == 1:  # a container's first process would ignore the signal until it sets its own handler
            signal.signal(signal.SIGTERM, lambda number, _: os._exit(128 + number))
        tracing.notice_provider()
        with as_queue_process():
            return super().execute(*args, **options)

    def get_check_kwargs(self, options: dict[str, Any]) -> dict[Any, Any]:
        # Without this, Django 6.1 checks the models against every database.
        return {**super().get_check_kwargs(options), "databases": []}


def run_command(command: type[ProcessCommand], heartbeat: Heartbeat) -> int:
    """Runs a command as a program of the supervisor."""
    call_command(command(), heartbeat=heartbeat)
    return 0
