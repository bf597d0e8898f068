"""Simulates an email provider's HTTP API in the shape of Resend's, with scripted failures. Imports no Django.

    python -m winecellar.demo.stubs.mail_api --log var/taken.jsonl --script "ok*3, hang:8*2"

It prints its port as one JSON line. An accepted email is in the log, with its idempotency key, before the response.
A key is accepted once, even across restarts; the same key with another email is refused, as Resend does.
"""

from __future__ import annotations

import argparse
import hashlib
import json
import signal
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from winecellar.demo.stubs.http_server import StubHandler, StubServer
from winecellar.demo.stubs.scripts import Behaviour, EmailScript

MAX_BODY = 2_000_000
DRIP_SECONDS = 0.2  # between two bytes, so that no read times out


class AcceptedEmails:
    """Stores idempotency keys and email digests in an append-only file. Passes each new email to `on_accept`."""

    def __init__(self, log: Path, on_accept: Callable[[dict[str, Any]], None] = lambda email: None) -> None:
        self._log, self._on_accept = log, on_accept
        self._lock = threading.Lock()
        lines = log.read_text().splitlines() if log.exists() else []
        self._digests: dict[str, str] = {line["key"]: line["digest"] for line in map(json.loads, lines)}

    def accept(self, key: str, body: bytes) -> bool:
        """Accepts an email, or recognises it. Returns False if the key belongs to another email."""
        digest = hashlib.sha256(body).hexdigest()
        with self._lock:
            if key in self._digests:
                return self._digests[key] == digest
            email = json.loads(body)
            with self._log.open("a") as file:
                file.write(json.dumps({"key": key, "digest": digest, "to": email.get("to"), "at": time.time()}) + "\n")
            self._digests[key] = digest
            self._on_accept(email)
            return True


class EmailApiServer(StubServer):
    """Simulates an email provider's API.

    `requests` has the time of every request, accepted or not; `script` may be replaced while it runs.
    """

    def __init__(self, port: int, accepted: AcceptedEmails, script: EmailScript) -> None:
        super().__init__(port, _EmailApiHandler)
        self.accepted, self.script = accepted, script
        self.requests: list[float] = []
        self.connections = 0


class _EmailApiHandler(StubHandler):
    server: EmailApiServer

    def setup(self) -> None:
        super().setup()
        self.server.connections += 1

    def do_POST(self) -> None:  # noqa: N802
        body = self.rfile.read(min(int(self.headers.get("Content-Length", 0)), MAX_BODY))
        if self.path != "/emails":
            return self._respond_json(404, {"name": "not_found"})
        if not self.headers.get("Authorization", "").startswith("Bearer "):
            return self._respond_json(401, {"name": "missing_api_key"})
        self.server.requests.append(time.monotonic())
        return self._behave(self.server.script.next(), body)

    def _behave(self, behaviour: Behaviour, body: bytes) -> None:
        key = self.headers.get("Idempotency-Key") or f"none-{time.monotonic_ns()}"
        if behaviour.has_effect and not self.server.accepted.accept(key, body):
            return self._respond_json(409, {"name": "invalid_idempotent_request"})
        match behaviour.kind:
            case "hang" | "taken-hang":
                time.sleep(behaviour.seconds or 0.0)
            case "reset" | "taken-reset":
                self.close_connection = True
                return None
            case "drip":
                return self._drip()
            case "garbage":
                return self.respond(200, "<html>a proxy's page", "text/html")
        if behaviour.has_effect:
            return self._respond_json(200, {"id": hashlib.sha256(key.encode()).hexdigest()[:32]})
        retry_after = behaviour.seconds if behaviour.status else None
        headers = {} if retry_after is None else {"Retry-After": f"{retry_after:g}"}
        return self._respond_json(behaviour.status or 503, {"name": "application_error"}, headers)

    def _respond_json(self, status: int, document: dict[str, str], headers: dict[str, str] | None = None) -> None:
        self.respond(status, json.dumps(document), "application/json", headers)

    def _drip(self) -> None:
        for byte in b"HTTP/1.1 200 OK\r\nContent-Length: 600\r\n\r\n" + b" " * 600:
            self.wfile.write(bytes([byte]))
            self.wfile.flush()
            time.sleep(DRIP_SECONDS)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m winecellar.demo.stubs.mail_api", description=__doc__)
    parser.add_argument("--port", type=int, default=0)
    parser.add_argument("--log", type=Path, required=True)
    parser.add_argument("--script", type=EmailScript, default=EmailScript())
    options = parser.parse_args(arguments)
    server = EmailApiServer(options.port, AcceptedEmails(options.log), options.script).start()
    print(json.dumps({"port": server.port}), flush=True)
    signal.sigwait({signal.SIGTERM, signal.SIGINT})
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
