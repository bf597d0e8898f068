"""Functions for `run_capped`. Its children import this module, so it is quick to import."""

import os
import resource
import signal
import sys
import time
from pathlib import Path

from security.capped_process import run_capped

remembered = []


def call(function, *arguments, preload=__name__, cpu_seconds=30, memory_bytes=200_000_000):
    return run_capped(function, *arguments, cpu_seconds=cpu_seconds, memory_bytes=memory_bytes, preload=preload)


def remember(text):
    remembered.append(text)
    return remembered


def read_limits():
    return [resource.getrlimit(kind)[1] for kind in (resource.RLIMIT_CPU, resource.RLIMIT_AS)]


def list_sockets():
    return [file for file in range(256) if Path(f"/dev/fd/{file}").is_socket()]


def compute_for_ever():
    while True:
        pass


def fill_memory():
    return len(bytes(400_000_000))


def crash():
    os.kill(os.getpid(), signal.SIGSEGV)


def give_up():
    print("no way", file=sys.stderr)
    sys.exit(3)


def hang(pid_file):
    """Writes its process id to the file, and waits until the file is gone."""
    draft = Path(f"{pid_file}.draft")
    draft.write_text(str(os.getpid()))
    draft.rename(pid_file)
    while Path(pid_file).exists():
        time.sleep(0.01)
    return "released"
