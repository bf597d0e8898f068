"""Imitates the ping API of healthchecks, for one project.

Like the real one, it finds a check only by the ping key and the slug, and refuses a slug that is ambiguous or has
capitals. A check is new until its first success or failure, and `/fail` takes it down at once. Its manual allows five
pings a minute for each check, and a test takes less than that, so further pings are dropped.
"""

import re
import threading
from collections.abc import Iterator
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

PING_KEY = "ping-key"
PING = re.compile(r"/ping/(?P<key>[\w-]+)/(?P<slug>[\w-]+)(?:/(?P<action>start|fail))?", re.ASCII)
MOST_PINGS = 5


@dataclass
class OutsideCheck:
    name: str
    slug: str
    status: str = "new"
    pings: list[str] = field(default_factory=list)


class OutsideMonitor(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), PingHandler)
        self.url = f"http://127.0.0.1:{self.server_port}/ping/{PING_KEY}"
        self.checks: list[OutsideCheck] = []

    def add_check(self, *, name: str = "", slug: str = "") -> OutsideCheck:
        """Adds a check as the form does, which derives no slug from the name."""
        self.checks.append(OutsideCheck(name, slug))
        return self.checks[-1]

    def receive(self, path: str) -> int:
        """Records a ping, and returns the status of the answer."""
        ping = PING.fullmatch(path)
        if not ping:
            return 404
        if ping["slug"] != ping["slug"].lower():
            return 400
        found = [check for check in self.checks if check.slug == ping["slug"]]
        if ping["key"] != PING_KEY or not found:
            return 404
        if len(found) > 1:
            return 409
        [check] = found
        if len(check.pings) >= MOST_PINGS:
            return 429
        action = ping["action"] or "success"
        check.pings.append(action)
        check.status = {"success": "up", "fail": "down", "start": check.status}[action]
        return 200


class PingHandler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.send_response(self.server.receive(self.path))
        self.end_headers()

    def log_message(self, *_) -> None: ...


@pytest.fixture
def outside_monitor(settings) -> Iterator[OutsideMonitor]:
    """An outside monitor without checks, at MONITOR_PING_URL."""
    with OutsideMonitor() as server:
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True).start()
        settings.MONITOR_PING_URL = server.url
        yield server
        server.shutdown()
