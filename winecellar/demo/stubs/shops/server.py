"""Serves a simulated shop over HTTP, and misbehaves as its script says."""

from __future__ import annotations

import hashlib
import time
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from winecellar.demo.stubs.http_server import StubHandler, StubServer
from winecellar.demo.stubs.scripts import Behaviour, EmailScript
from winecellar.demo.stubs.shops.feeds import answer_feed
from winecellar.demo.stubs.shops.pages import home_page, product_page
from winecellar.demo.stubs.shops.shop import HTML, JSON, NOT_FOUND, Answer, Shop, ShopBottle
from winecellar.demo.stubs.shops.shopify import answer_shopify
from winecellar.demo.stubs.shops.woocommerce import answer_woocommerce

PICTURES = Path(__file__).resolve().parents[3] / "static" / "bottles"
DRIP_SECONDS = 0.2


class LocalShop(StubServer):
    """Simulates a shop's website.

    `requests` has the path and the headers of each request. `unchanged` has the paths answered with 304.
    """

    def __init__(
        self,
        system: str,
        bottles: Sequence[ShopBottle] = (),
        *,
        currency: str = "USD",
        name: str = "Corner Cellars",
        port: int = 0,
        script: str = "",
    ) -> None:
        super().__init__(port, _ShopHandler)
        self.system, self.bottles, self.currency, self.name = system, list(bottles), currency, name
        self.script = EmailScript(script)
        self.robots = ""
        self.requests: list[tuple[str, Mapping[str, str]]] = []
        self.unchanged: list[str] = []

    @property
    def host(self) -> str:
        """Returns the name and port, as settings.ALLOWED_PRIVATE_SERVERS needs them."""
        return f"127.0.0.1:{self.port}"

    @property
    def address(self) -> str:
        return f"http://{self.host}"

    @property
    def paths(self) -> list[str]:
        return [path for path, _ in self.requests]

    def page_of(self, bottle: ShopBottle) -> str:
        """Returns the address of a bottle's page."""
        return f"{self.address}{'/products' if self.system == 'shopify' else '/product'}/{bottle.handle}"

    def change(self, title: str, **changes: Any) -> None:
        """Replaces fields of a bottle."""
        self.bottles = [replace(each, **changes) if each.title == title else each for each in self.bottles]

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class _ShopHandler(StubHandler):
    server: LocalShop

    def do_GET(self) -> None:  # noqa: N802
        self.server.requests.append((self.path, dict(self.headers)))
        url = urlsplit(self.path)
        if url.path == "/robots.txt":
            return self.respond(200 if self.server.robots else 404, self.server.robots, "text/plain")
        behaviour = self.server.script.next()
        if behaviour.kind != "ok":
            return self._misbehave(behaviour)
        if url.path.startswith("/pictures/"):
            return self._send_picture(url.path)
        status, content, content_type, headers = answer(self.server, url.path, dict(parse_qsl(url.query)))
        etag = f'"{hashlib.sha256(content.encode()).hexdigest()[:16]}"'
        if status == 200 and self.headers.get("If-None-Match") == etag:
            self.server.unchanged.append(self.path)
            return self.respond(304, "", content_type)
        return self.respond(status, content, content_type, {**headers, "ETag": etag})

    def _misbehave(self, behaviour: Behaviour) -> None:
        if behaviour.status:
            headers = {} if behaviour.seconds is None else {"Retry-After": f"{behaviour.seconds:g}"}
            return self.respond(behaviour.status, "Try again later.", "text/plain", headers)
        if behaviour.kind == "garbage":
            return self.respond(200, '{"products": [{', JSON)
        if behaviour.kind == "drip":
            for byte in b"HTTP/1.1 200 OK\r\nContent-Length: 600\r\n\r\n" + b" " * 600:
                self.wfile.write(bytes([byte]))
                self.wfile.flush()
                time.sleep(DRIP_SECONDS)
        time.sleep(behaviour.seconds or 0.0)
        self.close_connection = True
        return None

    def _send_picture(self, path: str) -> None:
        content = (PICTURES / Path(path).name).read_bytes()
        self.send_response(200)
        self.send_header("Content-Type", "image/png")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)


def answer(shop: Shop, path: str, query: Mapping[str, str]) -> Answer:
    """Returns what the shop's system answers to a request."""
    for bottle in shop.bottles:
        if path.rstrip("/") == urlsplit(shop.page_of(bottle)).path:
            return 200, product_page(shop, bottle), HTML, {}
    if path == "/" or (path.startswith("/collections/") and "." not in path):
        return 200, home_page(shop), HTML, {}
    systems = {"shopify": answer_shopify, "woocommerce": answer_woocommerce, "feed": answer_feed}
    return systems[shop.system](shop, path, query) if shop.system in systems else NOT_FOUND
