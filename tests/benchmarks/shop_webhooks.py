"""Measures the time from a WooCommerce webhook to its email: python -m tests.benchmarks.shop_webhooks

We follow a shop of 10,000 simple products that takes 1.5 s for each answer. The site runs gunicorn and one worker, with
its usual pause between requests. The shop cuts ten prices, each after the last one's email, then 500 at once, and then
ten more while we read its whole list. Each of these cuts meets another person's alert. Last, it has used up its burst
of requests, and cuts 600 prices that nobody watches, followed by one with an alert.
"""

from __future__ import annotations

import http.client
import json
import tempfile
import time
from argparse import ArgumentParser
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit
from uuid import uuid4

from tests.benchmarks import server, site, traffic
from tests.helpers.feeds.shops import signature
from tests.helpers.pictures.shop import Answer, Shop, open_shop

FILL = "tests.benchmarks.shop_webhooks_fill"
STORE_API = "/wp-json/wc/store/v1/products"
ANSWER_SECONDS = 1.5
SINGLE_CUTS = 10
UNWATCHED_CUTS = 600
USUAL_PRICE, TARGET, CUT_PRICE = 40, 35, 30
PAGE = 100
# The next request is a whole pause away. See product_requests.py.
USE_UP_BURST = "UPDATE pricing_pricesource SET products_paced_until = now() + interval '2 hours 41 seconds'"
SYLLABLES = ("ba", "che", "dor", "fi", "gau", "lu", "mon", "ri", "sa", "vey")


class SlowShop:
    """Answers like the Store API, after `delay` seconds."""

    def __init__(self, web_server: Shop, products: int) -> None:
        self.web_server, self.delay = web_server, 0.0
        self.prices = dict.fromkeys(range(1, products + 1), USUAL_PRICE)
        web_server.shows("/", b'<!doctype html><link rel="https://api.w.org/" href="/wp-json/">')
        web_server.otherwise = self._answer

    def count_requests(self) -> int:
        """Returns the number of requests for single products so far."""
        return sum("include=" in path for path in self.web_server.paths)

    def _answer(self, path: str) -> Answer:
        if not path.startswith(STORE_API):
            return Answer(status=404)
        time.sleep(self.delay)
        query = dict(parse_qsl(urlsplit(path).query))
        ids = [int(each) for each in query["include"].split(",")] if "include" in query else list(self.prices)
        ids = [each for each in ids if each in self.prices]
        first = (int(query["page"]) - 1) * PAGE
        products = [self._describe(product_id) for product_id in ids[first : first + PAGE]]
        return Answer(json.dumps(products).encode(), headers={"X-WP-TotalPages": str(-(-len(ids) // PAGE))})

    def _describe(self, product_id: int) -> dict[str, object]:
        return {
            "id": product_id,
            "type": "simple",
            "name": name_of(product_id),
            "prices": {"price": str(self.prices[product_id] * 100), "currency_code": "USD", "currency_minor_unit": 2},
            "is_password_protected": False,
        }


def name_of(product_id: int) -> str:
    producer = "".join(SYLLABLES[int(digit)] for digit in f"{product_id // 10:03}").title()
    return f"Domaine {producer} Chablis {2010 + product_id % 10}"


@dataclass(frozen=True)
class Setting:
    shop: SlowShop
    port: int
    merchant_id: str
    mail_log: Path

    def cut(self, product_ids: Sequence[int]) -> list[float]:
        """Cuts these prices and sends their webhooks. Returns the seconds from each webhook to its email."""
        self.shop.prices.update(dict.fromkeys(product_ids, CUT_PRICE))
        sent_at = {f"person{product_id}@bench.example": self._send_webhook(product_id) for product_id in product_ids}
        deadline = time.monotonic() + traffic.DRAIN_SECONDS
        while not sent_at.keys() <= (received_at := self._read_emails()).keys():
            if time.monotonic() > deadline:
                raise RuntimeError(f"{len(sent_at.keys() - received_at.keys())} emails did not arrive")
            time.sleep(0.2)
        return [received_at[person] - at for person, at in sent_at.items()]

    def cut_unwatched(self, product_ids: Sequence[int]) -> None:
        self.shop.prices.update(dict.fromkeys(product_ids, CUT_PRICE))
        for product_id in product_ids:
            self._send_webhook(product_id)

    def _send_webhook(self, product_id: int) -> float:
        product = {
            "id": product_id,
            "name": name_of(product_id),
            "price": str(CUT_PRICE),
            "price_html": f"${CUT_PRICE}.00",
            "date_modified_gmt": datetime.now(UTC).replace(tzinfo=None).isoformat(timespec="seconds"),
        }
        body = json.dumps(product).encode()
        headers = {
            "Content-Type": "application/json",
            "X-WC-Webhook-Topic": "product.updated",
            "X-WC-Webhook-Delivery-ID": uuid4().hex,
            "X-WC-Webhook-Signature": signature(body),
        }
        sent_at = time.time()
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        connection.request("POST", f"/feeds/v1/woocommerce/{self.merchant_id}", body, headers)
        response = connection.getresponse()
        if response.status != 202:
            raise RuntimeError(response.read().decode())
        connection.close()
        return sent_at

    def _read_emails(self) -> dict[str, float]:
        """Returns when each person has got their email, and checks its price."""
        whole_lines = self.mail_log.read_text().split("\n")[:-1]
        emails = [json.loads(line) for line in whole_lines]
        if wrong := [email["subject"] for email in emails if f"${CUT_PRICE}.00" not in email["subject"]]:
            raise RuntimeError(f"An email has another price: {wrong[0]}")
        return {email["to"][0]: datetime.fromisoformat(email["received_at"]).timestamp() for email in emails}


def measure(setting: Setting, title: str, batches: Sequence[Sequence[int]]) -> None:
    requests_before, began = setting.shop.count_requests(), time.monotonic()
    delays = [delay for product_ids in batches for delay in setting.cut(product_ids)]
    print(
        f"{title}: median {traffic.percentile(delays, 0.5):.1f} s, longest {max(delays):.1f} s, "
        f"all in {time.monotonic() - began:.0f} s, with {setting.shop.count_requests() - requests_before} requests"
    )


def run(products: int, cuts: int) -> None:
    with open_shop() as web_server, tempfile.TemporaryDirectory() as folder:
        shop = SlowShop(web_server, products)
        allowed = {"ALLOWED_PRIVATE_SERVERS": web_server.host}
        print(f"following a shop of {products:,} products …")
        server.create(site.DATABASE)
        alerts = 2 * SINGLE_CUTS + cuts + 1
        merchant_id = site.call(FILL, web_server.url("/"), str(alerts), str(TARGET), **allowed)
        server.execute("VACUUM ANALYZE", site.DATABASE)
        shop.delay = ANSWER_SECONDS

        mail_log = Path(folder) / "mail.jsonl"
        mail_log.touch()
        with (
            site.mail_sink(mail_log) as mail,
            site.web("winecellar.wsgi", traffic.PRICES) as web,
            site.workers(1, mail, **allowed),
        ):
            setting = Setting(shop, web.port, merchant_id, mail_log)
            single = [[product_id] for product_id in range(1, 2 * SINGLE_CUTS + 1)]
            measure(setting, "one cut at a time", single[:SINGLE_CUTS])
            measure(setting, f"{cuts} cuts at once", [range(2 * SINGLE_CUTS + 1, alerts)])
            server.execute("UPDATE pricing_pricesource SET due_at = now()", site.DATABASE)
            site.manage("run_job", "due-sources")
            measure(setting, "one at a time, while we read the whole list", single[SINGLE_CUTS:])
            server.execute(USE_UP_BURST, site.DATABASE)
            setting.cut_unwatched(range(alerts + 1, alerts + 1 + UNWATCHED_CUTS))
            measure(setting, f"one behind {UNWATCHED_CUTS} others, in a busy shop", [[alerts]])


if __name__ == "__main__":
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--products", type=int, default=10_000)
    parser.add_argument("--cuts", type=int, default=500)
    arguments = parser.parse_args()
    with server.running():
        run(arguments.products, arguments.cuts)
        server.drop(site.DATABASE)
