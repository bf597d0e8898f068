"""A merchant's web server on localhost, and files of bottles."""

from __future__ import annotations

import io
import re
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from PIL import Image, ImageDraw

TIME_PARAMETER = re.compile(r"[?&]_=[0-9]+$")
COUNTRY_PARAMETER = re.compile(r"[?&]country=[A-Z]{2}$")


@dataclass
class Answer:
    body: bytes = b""
    status: int = 200
    headers: Mapping[str, str] = field(default_factory=dict)
    before: Callable[[], object] | None = None  # called before the answer is sent


class Shop:
    """Answers by path, or else with `otherwise`, which gives a 404. `requests` has each request's path and headers.

    The answers in `first` are sent once each, before the usual one of their path. Like WordPress, it ignores the time
    that we add to an address. It ignores a country too, unless that has an answer of its own. `in_front` gets each
    request first, as a cache or a firewall does, and may call `answer`.
    """

    def __init__(self) -> None:
        self.answers: dict[str, Answer] = {}
        self.first: dict[str, list[Answer]] = {}
        self.requests: list[tuple[str, Mapping[str, str]]] = []
        self.in_front: Callable[[str], Answer] = self.answer
        self.otherwise: Callable[[str], Answer] = lambda _: Answer(status=404)
        shop = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                shop.requests.append((self.path, dict(self.headers)))
                answer = shop.in_front(self.path)
                if answer.before:
                    answer.before()
                self.send_response(answer.status)
                for name, value in {"Content-Length": str(len(answer.body)), **answer.headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                with suppress(ConnectionError):  # the reader may have stopped
                    self.wfile.write(answer.body)

            def log_message(self, *_: Any) -> None:
                pass

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.host = f"127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True).start()

    def answer(self, requested: str) -> Answer:
        path = TIME_PARAMETER.sub("", requested)
        if path not in self.answers:
            path = COUNTRY_PARAMETER.sub("", path)
        if first := self.first.get(path):
            return first.pop(0)
        return self.answers.get(path) or self.otherwise(path)

    @property
    def paths(self) -> list[str]:
        return [TIME_PARAMETER.sub("", path) for path, _ in self.requests]

    def url(self, path: str) -> str:
        return f"http://{self.host}{path}"

    def shows(self, path: str, body: bytes = b"", **answer: Any) -> str:
        """Sets the answer for a path and returns its URL."""
        self.answers[path] = Answer(body, **answer)
        return self.url(path)

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()


@contextmanager
def open_shop() -> Iterator[Shop]:
    shop = Shop()
    try:
        yield shop
    finally:
        shop.close()


def bottle_photo(
    file_format: str = "JPEG", *, colour: str = "#551122", size: tuple[int, int] = (600, 800), mode: str = "RGB"
) -> bytes:
    """Returns a photo of a bottle, a tenth as wide as the photo and half as high, on a white background."""
    width, height = size
    photo = Image.new("RGB", size, "white")
    ImageDraw.Draw(photo).rectangle((0.45 * width, 0.25 * height, 0.55 * width, 0.75 * height), fill=colour)
    target = io.BytesIO()
    photo.convert(mode).save(target, file_format)
    return target.getvalue()
