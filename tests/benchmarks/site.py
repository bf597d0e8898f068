"""Starts the whole site for the feed benchmarks: database, web server and workers as processes, and a mail server.

The database has default settings, so each commit is on disk before the response.
"""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import certifi

from tests.benchmarks import server
from tests.benchmarks.process import cpu_seconds
from tests.helpers.tls_mail_server import TlsMailServer, tls_mail_server
from winecellar.demo.stubs.mail_server import Brownout, SmtpHandler
from winecellar.demo.stubs.mail_store import Mailbox
from winecellar.embedded_postgres import ROOT

DATABASE = "bench-intake"
READY_SECONDS = 60.0
MAIL_DELAY = 0.02  # seconds for each reply, as from a provider in the same region
FILL = "tests.benchmarks.site_fill"
CHECKOUT = Path(os.environ.get("BENCH_CHECKOUT", ROOT)).resolve()  # whose site is measured


class Process:
    """A process with its output in a file; ended by its id."""

    def __init__(
        self, command: Sequence[str], *, keeps: Sequence[int] = (), checkout: Path = CHECKOUT, **environment: str
    ) -> None:
        self.log = tempfile.TemporaryFile("w+")  # noqa: SIM115 (closed by stop)
        self.process = subprocess.Popen(
            [sys.executable, *command],
            cwd=checkout,
            env=_environment() | environment,
            stdin=subprocess.DEVNULL,
            stdout=self.log,
            stderr=self.log,
            pass_fds=keeps,
        )

    def output(self) -> str:
        self.log.flush()
        self.log.seek(0)
        return self.log.read()

    def cpu_seconds(self) -> float:
        return cpu_seconds(self.process.pid)

    def wait_until(self, ready: Callable[[], bool], what: str) -> None:
        deadline = time.monotonic() + READY_SECONDS
        while not ready():
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"{what} did not become ready:\n{self.output()[-2000:]}")
            time.sleep(0.05)

    def stop(self) -> None:
        self.process.terminate()
        try:
            self.process.wait(30)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        self.log.close()


@dataclass(frozen=True)
class WebServer:
    process: Process
    port: int


def _environment() -> dict[str, str]:
    return {
        **{name: value for name, value in os.environ.items() if not name.startswith(("DATABASE_URL", "DJANGO_"))},
        "DATABASE_URL": url(),
        "DJANGO_SETTINGS_MODULE": "winecellar.settings",
        "LOG_LEVEL": "WARNING",
        "PYTHONUNBUFFERED": "1",
        "FEED_REQUESTS_PER_MINUTE": "100000000",
        "WORKER_LISTEN": "true",
    }


def url() -> str:
    return server.url(DATABASE).replace("postgresql", "postgres")


def fill(wines: int, alerts: int, unmet_alerts: int = 0) -> list[str]:
    """Creates an empty site with this many wines and alerts. Returns the merchants' feed keys."""
    server.create(DATABASE)
    keys: list[str] = call(FILL, str(wines), str(alerts), str(unmet_alerts))
    server.execute("VACUUM ANALYZE", DATABASE)
    return keys


def call(module: str, *arguments: str, checkout: Path = CHECKOUT, **environment: str) -> Any:
    """Runs a module with the site's settings. Returns the JSON of its last line."""
    output = _run_python(["-m", module, *arguments], checkout, environment)
    return json.loads(output.splitlines()[-1])


def manage(*arguments: str) -> None:
    _run_python(["manage.py", *arguments], CHECKOUT, {})


def _run_python(arguments: list[str], checkout: Path, environment: dict[str, str]) -> str:
    command = [sys.executable, *arguments]
    environment = _environment() | environment
    done = subprocess.run(command, cwd=checkout, env=environment, capture_output=True, text=True, check=False)
    if done.returncode:
        raise RuntimeError(done.stderr[-2000:])
    return done.stdout


@contextmanager
def web(application: str, path: str, **environment: str) -> Iterator[WebServer]:
    """Starts gunicorn with the project's configuration."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port: int = listener.getsockname()[1]
        command = ["-m", "gunicorn", "-c", "winecellar/gunicorn_conf.py", application]
        bound = f"fd://{listener.fileno()}"
        process = Process(command, keeps=[listener.fileno()], BIND=bound, **environment)
    try:
        process.wait_until(lambda: _answers(port, path), application)
        yield WebServer(process, port)
    finally:
        process.stop()


@contextmanager
def workers(count: int, mail: TlsMailServer, **environment: str) -> Iterator[list[Process]]:
    environment |= {"EMAIL_URL": mail.url, **trust(mail)}
    started = [Process(["manage.py", "run_worker"], **environment) for _ in range(count)]
    try:
        yield started
    finally:
        for process in started:
            process.stop()


@contextmanager
def mail_sink(log: Path, *brownouts: Brownout) -> Iterator[TlsMailServer]:
    """Starts a mail server with STARTTLS, a login and a delay, which logs emails as the demo's does."""
    with (
        closing(Mailbox(log)) as mailbox,
        tls_mail_server(log.parent, SmtpHandler(mailbox, brownouts), delay=MAIL_DELAY) as mail,
    ):
        yield mail


def trust(mail: TlsMailServer) -> dict[str, str]:
    """Returns the variable that makes a process trust the mail server, among as many authorities as a system has."""
    bundle = mail.certificate.with_name("authorities.pem")
    bundle.write_bytes(Path(certifi.where()).read_bytes() + mail.certificate.read_bytes())
    return {"SSL_CERT_FILE": str(bundle)}


def _answers(port: int, path: str) -> bool:
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=READY_SECONDS) as connection:
            connection.sendall(f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n".encode())
            return connection.recv(12).startswith(b"HTTP/1.1 ")
    except OSError:
        return False
