"""Forks while Sentry waits for its server's answer. Each fork prints how it would start its own processes."""

import os
import socket
import threading

import sentry_sdk
from monitored import wire

from jobs.processes import start_method
from jobs.processes.subprocesses import Subprocess

os.environ["DJANGO_SETTINGS_MODULE"] = "shop.settings"
waiting, answered = threading.Event(), threading.Event()
send = wire.RecordingSocket.sendall


def send_slowly(connection: wire.RecordingSocket, data: bytes) -> None:
    waiting.set()
    answered.wait()
    send(connection, data)


def decide(case: str) -> int:
    print(f"{case}: {'may fork' if start_method.may_fork() else 'starts fresh'}")
    return 0


def decide_with_own_socket() -> int:
    with socket.socket(socket.AF_UNIX):
        return decide("with a socket of its own")


wire.record_requests()
wire.RecordingSocket.sendall = send_slowly
sentry_sdk.init(dsn="http://key@sentry.invalid/1", default_integrations=False)
assert start_method.may_fork()
sentry_sdk.capture_message("started")
waiting.wait()
try:
    Subprocess("fork", lambda: decide("with the parent's socket")).wait()
    Subprocess("fork", decide_with_own_socket).wait()
finally:
    answered.set()
