"""Tests the simulated merchant against a scripted feed and against the real one."""

import json
import threading
from datetime import UTC, datetime
from decimal import Decimal
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from django.utils import timezone

from pricing.feeds.credentials import create_key
from pricing.models import AnyOffer, FeedKey
from pricing.models import Merchant as MerchantRow
from tests.helpers.cast import wine
from winecellar.demo.data import catalogue
from winecellar.demo.data.load import create_feed_keys
from winecellar.demo.data.market import Quote
from winecellar.demo.traffic import FeedClient, TrafficCounters
from winecellar.demo.traffic.client import PATH, SentPrice, write_body
from winecellar.demo.traffic.counters import QueuedQuote
from winecellar.demo.traffic.merchant import MAX_BATCH, SimulatedMerchant

SECONDS = 20
QUENBY = "mch_082"


def queued(number=1, new="161.50", wine="wn_4417", nightly=False):
    quote = Quote(wine, QUENBY, Decimal("189.00"), Decimal(new), promotion=False)
    return [QueuedQuote(quote, datetime.now(UTC), nightly) for _ in range(number)]


class ScriptedFeed:
    """Returns the next status of its script, then responds as the real feed does. Records the requests."""

    def __init__(self, *script):
        self.script = list(script)
        self.requests = []
        feed = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                feed.requests.append((self.headers["Idempotency-Key"], body, self.client_address))
                step = feed.script.pop(0) if feed.script else 202
                if step == "hang up":
                    self.close_connection = True
                    return
                answer = (
                    feed.respond(body) if step == 202 else {"error": {"code": "no", "message": "No.", "field": "price"}}
                )
                content = json.dumps(answer).encode()
                self.send_response(step)
                if step in (429, 503):
                    self.send_header("Retry-After", "0")
                self.send_header("Content-Length", str(len(content)))
                self.end_headers()
                self.wfile.write(content)

            def log_message(self, *_):
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()

    def respond(self, body):
        observations = body.get("observations", [body])
        known = [key for key, *_ in self.requests].count(self.requests[-1][0]) > 1
        results = [
            {"wine_id": o["wine_id"], "applied": True, "event_id": f"evt_{self.requests[-1][0]}_{n}"}
            for n, o in enumerate(observations)
        ]
        return {"accepted": len(results), "duplicate": known, "results": results}


@pytest.fixture
def feed():
    feeds = []

    def start(*script):
        feeds.append(ScriptedFeed(*script))
        return feeds[-1]

    yield start
    for started in feeds:
        started.server.shutdown()
        started.server.server_close()


def merchant_of(feed, counters):
    client = FeedClient(host="127.0.0.1", port=feed.server.server_address[1], key="wck_x_y")
    return SimulatedMerchant(merchant_id=QUENBY, client=client, counters=counters, run_id="run")


def send_all(feed, *batches):
    """Lets a merchant send these quotes, which are all queued at the start."""
    counters = TrafficCounters()
    merchant = merchant_of(feed, counters)
    for batch in batches:
        merchant.send(batch)
    merchant.finish()
    merchant.start()
    merchant.join(SECONDS)
    assert not merchant.is_alive()
    return counters


def test_accepted_price_is_recorded_with_the_time_of_its_202(feed):
    before = datetime.now(UTC)
    counters = send_all(feed(), queued())
    ((event_id, (price, at)),) = counters.accepted().items()
    assert event_id == "evt_run-mch_082-1_0"
    assert (price.quote.old, price.quote.new) == (Decimal("189.00"), Decimal("161.50"))
    assert before <= at <= datetime.now(UTC)
    assert counters.totals.sent == counters.totals.accepted == counters.totals.events == 1


def test_first_request_is_repeated_and_recognised_as_a_duplicate(feed):
    scripted = feed()
    counters = send_all(scripted, queued())
    assert [key for key, *_ in scripted.requests] == ["run-mch_082-1"] * 2
    assert scripted.requests[0][1] == scripted.requests[1][1]
    assert (counters.totals.retries, counters.totals.duplicates) == (1, 1)
    assert (counters.totals.accepted, counters.totals.requests) == (1, 1), "counted once"


def test_repeated_request_that_is_not_recognised_is_no_duplicate(feed):
    scripted = feed()
    scripted.respond = lambda body: {"duplicate": False, "results": [{"wine_id": "wn_4417", "applied": False}]}
    counters = send_all(scripted, queued())
    assert (counters.totals.retries, counters.totals.duplicates) == (1, 0)


@pytest.mark.parametrize("step", [429, 503])
def test_temporary_error_is_followed_by_the_same_request(feed, step):
    scripted = feed(step, step)
    counters = send_all(scripted, queued())
    assert len({key for key, *_ in scripted.requests}) == 1
    assert counters.totals.waits == 2
    assert counters.totals.accepted == 1


@pytest.mark.slow
def test_lost_response_is_followed_by_the_same_request_on_a_new_connection(feed):
    scripted = feed("hang up")
    counters = send_all(scripted, queued())
    (first, second, *_) = scripted.requests
    assert first[:2] == second[:2]
    assert first[2] != second[2]
    assert counters.totals.lost_answers == 1
    assert counters.totals.accepted == 1


def test_refused_prices_are_counted_with_the_error(feed):
    counters = send_all(feed(422), queued())
    assert counters.totals.refused == 1
    assert list(counters.errors) == ["mch_082: 422 no price: No."]


def test_queued_prices_are_sent_in_batches_on_one_connection(feed):
    scripted = feed()
    counters = send_all(scripted, queued(150), queued(88, nightly=True))
    sizes = {key: len(body["observations"]) for key, body, _ in scripted.requests}
    assert list(sizes.values()) == [MAX_BATCH, 38]
    assert len({address for *_, address in scripted.requests}) == 1, "one connection"
    assert counters.totals.accepted == 238


def test_abandoned_merchant_ends_without_a_response(feed):
    scripted = feed(*[503] * 10_000)
    counters = TrafficCounters()
    merchant = merchant_of(scripted, counters)
    merchant.send(queued(3))
    merchant.start()
    wait_until(lambda: counters.totals.waits > 0)
    merchant.abandon()
    merchant.join(SECONDS)
    assert not merchant.is_alive()
    totals = counters.totals
    assert (totals.sent, totals.accepted, totals.refused) == (3, 0, 0)


def wait_until(condition):
    ready = threading.Event()
    for _ in range(SECONDS * 100):
        if condition():
            return
        ready.wait(0.01)
    raise AssertionError("never happened")


def demo_merchants():
    MerchantRow.objects.bulk_create(MerchantRow(id=m.id, name=m.name) for m in catalogue.MERCHANTS)


@pytest.fixture
def shop(live_server, transactional_db):
    """Returns a client of Quenby & Ostler for the real site with two wines."""
    demo_merchants()
    wine("4417"), wine("5101")
    key = create_feed_keys(now=timezone.now())[QUENBY]
    client = FeedClient(host=live_server.thread.host, port=live_server.thread.port, key=key)
    yield client
    client.close()


def sent_price(price, wine="wn_4417"):
    return SentPrice(wine, Decimal(price), datetime.now(UTC))


@pytest.mark.slow
def test_real_feed_accepts_one_price_and_a_batch(shop):
    first = shop.post(write_body([sent_price("150.00")]), idempotency_key="a")
    assert (first.status, first.body["accepted"], first.body["duplicate"]) == (202, 1, False)
    assert AnyOffer.objects.get(wine_id="wn_4417", merchant_id=QUENBY).event_id == first.body["results"][0]["event_id"]
    batch = [sent_price("151.00"), sent_price("200.00", wine="wn_5101")]
    second = shop.post(write_body(batch), idempotency_key="b")
    assert (second.status, second.body["accepted"]) == (202, 2)
    assert [result["wine_id"] for result in second.body["results"]] == ["wn_4417", "wn_5101"]


def test_real_feed_recognises_a_retry_by_its_key(shop):
    body = write_body([sent_price("150.00")])
    first = shop.post(body, idempotency_key="a")
    again = shop.post(body, idempotency_key="a")
    assert again.body["duplicate"] is True
    assert again.body["results"] == first.body["results"]


@pytest.mark.slow
def test_simulated_merchant_works_with_the_real_feed(shop):
    counters = TrafficCounters()
    merchant = SimulatedMerchant(merchant_id=QUENBY, client=shop, counters=counters, run_id="run")
    merchant.send(queued(new="150.00"))
    merchant.send(queued(new="150.00"))
    merchant.finish()
    merchant.start()
    merchant.join(SECONDS)
    totals = counters.totals
    assert (totals.accepted, totals.events, totals.unchanged, totals.refused) == (2, 1, 1, 0)
    assert (totals.retries, totals.duplicates) == (1, 1)
    assert AnyOffer.objects.get(wine_id="wn_4417", merchant_id=QUENBY).event_id in counters.accepted()


def test_new_feed_keys_replace_only_those_of_the_demo(transactional_db):
    demo_merchants()
    quenby = MerchantRow.objects.get(pk=QUENBY)
    other_key, _ = create_key(merchant=quenby, note="their own", now=timezone.now())
    create_feed_keys(now=timezone.now())
    keys = create_feed_keys(now=timezone.now())
    assert len(keys) == 5
    live = FeedKey.objects.filter(merchant=quenby, revoked_at__isnull=True)
    assert {key.note for key in live} == {"demo", "their own"}
    assert other_key in live


def test_client_uses_the_feeds_path(client):
    assert client.get(PATH).status_code == 405
