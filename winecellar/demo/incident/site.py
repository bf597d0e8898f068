"""Runs the incident's site: an empty database, a worker and the admin. Stops when standard input is closed."""

from __future__ import annotations

import sys

import django

from jobs.lib.garbage_collection import loading_code
from jobs.processes.supervisor import Heartbeat, Program


def main() -> int:
    with loading_code():
        django.setup()
        from winecellar.deployment.serve import serve

    reset = Program("reset", reset_database, once=True)
    return serve(["worker", "web"], first=[reset], lifeline=sys.stdin.fileno())


def reset_database(heartbeat: Heartbeat) -> int:
    """Empties the tables, those of the queue too. The audit log cannot be emptied."""
    from django.core.management import call_command

    from jobs.lib.database import execute
    from pricing.models import Merchant
    from winecellar.accounts.models import User
    from winecellar.demo.data.catalogue import OPERATOR

    heartbeat.beat_in_background()
    call_command("migrate", verbosity=0)
    call_command("flush", verbosity=0, interactive=False)
    execute("TRUNCATE jobs_message, jobs_delivery, processed_messages")
    Merchant.objects.create(id="mch_082", name="Merchant X")
    User.objects.create_superuser(OPERATOR.email, OPERATOR.password)
    return 0


if __name__ == "__main__":
    sys.exit(main())
