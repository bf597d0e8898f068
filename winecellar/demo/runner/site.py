"""Runs the demo's site: `serve`, with simulated services as programs before it.

Its arguments are those of the services, as JSON. It stops when standard input is closed.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Callable
from functools import partial

import django

from jobs.lib.garbage_collection import loading_code
from jobs.processes.supervisor import Heartbeat, Program
from winecellar.demo.stubs import mail_server, payments_api, shops

STUBS = {"mailbox": mail_server.main, "payments": payments_api.main, "shop": shops.main}


def main(arguments: list[str]) -> int:
    with loading_code():
        django.setup()
        from winecellar.deployment.serve import serve

    stubs = [
        Program(name, partial(_run_stub, stub, json.loads(options)))
        for (name, stub), options in zip(STUBS.items(), arguments, strict=True)
    ]
    return serve(first=stubs, lifeline=sys.stdin.fileno())


def _run_stub(stub: Callable[[list[str]], int], options: list[str], heartbeat: Heartbeat) -> int:
    heartbeat.beat_in_background()
    return stub(options)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
