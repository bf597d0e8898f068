"""Replays an incident with 341 dead letters in the terminal: `make demo-incident`.

It starts a worker, the admin and a database server of its own, with default settings. On a terminal each step waits for
Enter, so that you can look at the same thing in the admin, and decide there instead.
"""

from __future__ import annotations

import argparse
import os
import sys
import tempfile
from pathlib import Path

from jobs.lib.garbage_collection import loading_code
from winecellar import embedded_postgres
from winecellar.demo.runner.isolation import isolate
from winecellar.demo.runner.signals import StopRequest


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m winecellar.demo.incident", description=__doc__)
    parser.add_argument("--port", type=int, default=8010, help="port of the admin (default: 8010)")
    port = parser.parse_args().port
    stop = StopRequest()
    stop.install()
    isolate(embedded_postgres.INCIDENT_DEMO)
    os.environ.update(STAFF_NEED_SECOND_FACTOR="false", LOG_LEVEL="CRITICAL")
    os.environ["SITE_URL"] = f"http://127.0.0.1:{port}"  # for the links in the email

    import django

    with loading_code():
        django.setup()
        from winecellar.demo.incident.walkthrough import run_walkthrough
        from winecellar.demo.runner import startup

    if not startup.is_port_free(port):
        print(f"Port {port} is in use. Choose another one: make demo-incident PORT=…")
        return 2
    with tempfile.TemporaryDirectory(prefix="winecellar-incident-") as folder:
        return run_walkthrough(port=port, folder=Path(folder), stop=stop)


if __name__ == "__main__":
    sys.exit(main())
