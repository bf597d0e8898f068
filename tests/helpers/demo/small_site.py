"""A site for the tests of the demo's process: a supervisor with one program, which ignores SIGTERM if asked to."""

import signal
import sys
import time

import django

from jobs.processes.supervisor import Heartbeat, Program, Supervisor


def run(heartbeat: Heartbeat) -> int:
    if "stubborn" in sys.argv:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
    print("running", flush=True)
    while heartbeat.beat():
        time.sleep(0.1)
    return 1


if __name__ == "__main__":
    if "broken" in sys.argv:
        print("no such setting")
        sys.exit(3)
    django.setup()
    sys.exit(Supervisor(Program("sleeper", run), lifeline=sys.stdin.fileno()).run())
