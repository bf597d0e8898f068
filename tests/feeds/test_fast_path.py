"""A single price takes the fast path, with the same result as the slow path, also if something changes in between."""

import io
import threading
from datetime import timedelta
from decimal import Decimal

import pytest
from django.db import connection, transaction
from django.test.utils import CaptureQueriesContext
from django.utils import timezone

from jobs.lib.database import run
from jobs.messages import dumps
from pricing.feeds import credentials, intake
from pricing.feeds.intake import LONGEST_BODY, find_lookup
from pricing.feeds.raw_requests import FeedRequest
from pricing.models import FeedAnswer, Offer, RawBody, Wine
from pricing.offers.services import record_observations
from tests import cast
from tests.cast import NOW
from tests.feeds.conftest import Feed, nothing_written, observation, refusal
from tests.feeds.test_intake import accepted
from tests.pricing.observed import load_rates, published, seen
from tests.pricing.test_order import Writer, until, waiting_for_a_lock

pytestmark = pytest.mark.django_db(transaction=True)


def at(hours):
    return (NOW + timedelta(hours=hours)).isoformat()


WITHDRAWN = {"price": ..., "currency": ..., "withdrawn": True}
# What a merchant sends, one request each.
HISTORIES = {
    "a first price": [observation()],
    "another price": [observation(), observation("154.00", occurred_at=at(1))],
    "the same price later": [observation(), observation(occurred_at=at(1))],
    "tax, said later": [observation(), observation(tax="included", occurred_at=at(1))],
    "withdrawn": [observation(), observation(**WITHDRAWN, occurred_at=at(1))],
    "back at its price": [observation(), observation(**WITHDRAWN, occurred_at=at(1)), observation(occurred_at=at(2))],
    "back at another": [
        observation(),
        observation(**WITHDRAWN, occurred_at=at(1)),
        observation("99", occurred_at=at(2)),
    ],
    "other money": [observation("92.00", currency="EUR"), observation("91.00", currency="EUR", occurred_at=at(1))],
}


def without(row, *names):
    return {name: value for name, value in row.items() if name not in ("id", *names)}


def written_rows(answers):
    """Everything that was written, without ids and clocks. An event's id is replaced by its place in the log."""
    log = published()
    ids = {message["event_id"]: f"event {place}" for place, message in enumerate(log)}

    def named(value):
        if isinstance(value, dict):
            return {name: named(inner) for name, inner in value.items() if name not in ("request_id", "raw_body")}
        if isinstance(value, list | tuple):
            return [named(inner) for inner in value]
        return ids.get(value, value) if isinstance(value, str) else value

    with connection.cursor() as cursor:
        cursor.execute("SELECT subscription_id, part, event_id, key FROM jobs_delivery ORDER BY 1, 2, id")
        deliveries = [[subscription, part, ids[id_], key] for subscription, part, id_, key in cursor.fetchall()]
    raw = RawBody.objects.order_by("id")
    assert [message["attributes"]["raw_body"] for message in log if message["type"] != "wine.offer_returned"]
    assert {message["attributes"]["raw_body"] for message in log} <= {str(body.pk) for body in raw}
    return named(
        {
            "answers": answers,
            "log": [without(message) for message in log],
            "deliveries": deliveries,
            "offers": [without(row, "updated_at") for row in Offer.objects.values()],
            "kept answers": [without(row, "created_at") for row in FeedAnswer.objects.order_by("id").values()],
            "bodies": [
                (body.merchant_id, body.source, body.headers, bytes(body.body), body.size, body.received_at > NOW)
                for body in raw
            ],
        }
    )


def send_all(feed, bodies):
    return [accepted(feed.post(body, Idempotency_Key=f"d-{number}")) for number, body in enumerate(bodies)]


@pytest.mark.parametrize("bodies", HISTORIES.values(), ids=HISTORIES)
def test_the_fast_path_takes_two_statements_and_writes_the_same_as_the_slow_path(feed, wine, bodies, monkeypatch):
    load_rates("2026-03-14", USD="1.10")
    with CaptureQueriesContext(connection) as queries:
        answers = send_all(feed, bodies)
    rates = sum(body.get("currency") == "EUR" for body in bodies)
    assert len(queries) == 2 * len(bodies) + rates, "the key with the offer, and everything that is written"
    short = written_rows(answers)
    for model in (Offer, FeedAnswer, RawBody):
        model.objects.all().delete()
    with connection.cursor() as cursor:
        cursor.execute("DELETE FROM jobs_delivery")
        cursor.execute("DELETE FROM jobs_message")
    monkeypatch.setattr(intake, "read_offer", lambda *_: None)
    assert written_rows(send_all(feed, bodies)) == short


@pytest.mark.parametrize(
    ("body", "id_"),
    [
        (b'{"delivery_id": "d-1", "note": {"wine_id": "wn_1"}, %s}', None),
        (b'{"note": "\\"wine_id\\": \\"wn_1\\"", "delivery_id": "d-1", %s}', None),
        (b'{"delivery_id": "d-2", %s}', "d-1"),
        (b'{"delivery_id": "d\\u002d1", %s}', None),
        (b'{"delivery_id": "d-1", "note": "' + b"x" * LONGEST_BODY + b'", %s}', None),
        (b'{"delivery_id": "d-1", "merchant_id": "mch_082", %s}', None),
    ],
    ids=["another wine first", "another wine in a text", "two ids", "an escaped id", "too long to guess from", "plain"],
)
def test_a_wrong_guess_makes_no_difference(feed, wine, body, id_):
    headers = {"Idempotency_Key": id_} if id_ else {}
    sent = body % dumps(observation()).strip("{}").encode()
    first = accepted(feed.post(sent, **headers))
    assert first["results"][0]["wine_id"] == "wn_4417"
    assert first["results"][0]["applied"]
    assert accepted(feed.post(sent, **headers)) == {**first, "duplicate": True}
    assert FeedAnswer.objects.get().key == "d-1"
    assert len(published()) == 1


@pytest.mark.parametrize(
    ("key", "body", "lookup"),
    [
        (None, b'{"wine_id": "wn_1"}', ("wn_1", None)),
        ("d-1", b'{"wine_id" : "wn_1", "delivery_id": "d-2"}', ("wn_1", "d-1")),
        (None, b'{"delivery_id": "d 2", "wine_id":"wn_1"}', ("wn_1", "d 2")),
        (None, b'{"wine_id": "wn_1", "delivery_id": "d\\u0000"}', ("wn_1", None)),
        (None, b'{"wine_id": "wn_1\\u0000"}', None),
        ("d\x00", b'{"wine_id": "wn_1"}', None),
        ("dé", b'{"wine_id": "wn_1"}', None),
        (None, b'{"observations": [{"wine_id": "wn_1"}]}', None),
        (None, b"\xff\xfe\x00", None),
        (None, b"", None),
    ],
)
def test_only_plain_ids_are_guessed(key, body, lookup):
    assert find_lookup(key, body) == lookup


def test_a_bad_key_is_reported_before_a_bad_body(feed, key, wine):
    bad = b'{"wine_id": "wn_4417", "price": '
    assert refusal(Feed("wck_abcdefgh_" + "x" * 43).post(bad))[:2] == (401, "invalid_credentials")
    assert refusal(feed.post(bad))[:2] == (400, "invalid_json")
    assert nothing_written()


class HangsUp(io.BytesIO):
    def read(self, *_):
        raise OSError("the sender went away")


def test_a_bad_key_is_reported_before_an_incomplete_body(feed, key, wine):
    for sent, expected in ((key, (400, "incomplete_body")), ("wck_abcdefgh_" + "x" * 43, (401, "invalid_credentials"))):
        headers = {"HTTP_AUTHORIZATION": f"Bearer {sent}", "CONTENT_LENGTH": "120", "CONTENT_TYPE": "application/json"}
        response = feed.client.request(
            REQUEST_METHOD="POST", PATH_INFO="/feeds/v1/price-changes", **headers, **{"wsgi.input": HangsUp()}
        )
        assert refusal(response)[:2] == expected
    assert nothing_written()


def between(monkeypatch, act):
    """Do something once after a request has read the offer, and before it writes."""
    write = intake.write_price

    def later(*args, **kwargs):
        monkeypatch.setattr(intake, "write_price", write)
        act()
        written = write(*args, **kwargs)
        assert not written, "it wrote although something had changed"
        return written

    monkeypatch.setattr(intake, "write_price", later)


def record(merchant, *observations):
    record_observations(merchant=merchant, observations=observations, attributes={}, now=timezone.now())


@pytest.mark.parametrize("known", [True, False], ids=["an offer", "a first offer"])
def test_a_price_from_between_reading_and_writing_is_the_old_price(feed, merchant, wine, monkeypatch, known):
    if known:
        record(merchant, seen("120.00", NOW - timedelta(hours=1)))
    between(monkeypatch, lambda: record(merchant, seen("150.00")))
    accepted(feed.post(observation("154.00", occurred_at=at(1)), Idempotency_Key="d-1"))
    assert published()[-1]["body"]["old_price_usd"] == Decimal("150.00")
    assert Offer.objects.get().price_usd == Decimal("154.00")
    assert RawBody.objects.count() == FeedAnswer.objects.count() == 1


def test_a_later_price_from_between_reading_and_writing_stays(feed, merchant, wine, monkeypatch):
    between(monkeypatch, lambda: record(merchant, seen("150.00", NOW + timedelta(hours=1))))
    assert accepted(feed.post(observation("154.00")))["results"][0]["reason"] == "stale"
    assert Offer.objects.get().price_usd == Decimal("150.00")


def test_a_wine_retired_between_reading_and_writing_is_refused_and_nothing_is_written(feed, wine, monkeypatch):
    between(monkeypatch, lambda: Wine.objects.update(retired_at=timezone.now()))
    assert refusal(feed.post(observation(), Idempotency_Key="d-1")) == (422, "unknown_wine", "wine_id")
    assert nothing_written()


def test_a_duplicate_between_reading_and_writing_gets_the_stored_response(feed, wine, monkeypatch):
    first = []
    between(monkeypatch, lambda: first.append(accepted(feed.post(observation(), Idempotency_Key="d-1"))))
    again = accepted(feed.post(observation(), Idempotency_Key="d-1"))
    assert again == {**first[0], "duplicate": True}
    assert (len(published()), RawBody.objects.count(), FeedAnswer.objects.count()) == (1, 1, 1)


class Request(threading.Thread):
    """Posts in a thread of its own."""

    def __init__(self, key, body, id_):
        super().__init__(daemon=True)
        self.post = lambda: Feed(key).post(body, Idempotency_Key=id_)
        self.start()

    def run(self):
        try:
            self.response = self.post()
        finally:
            connection.close()

    def finish(self):
        self.join(30)
        return accepted(self.response)


def test_what_was_committed_while_it_waited_for_the_wine_counts(key, merchant, wine):
    """The statement saw the offer as it was before it waited; the version of the row tells it."""
    record(merchant, seen("120.00", NOW - timedelta(hours=1)))
    first = Writer(merchant, seen("150.00"))
    assert first.recorded.wait(30)
    request = Request(key, observation("154.00", occurred_at=at(1)), "d-1")
    until(lambda: waiting_for_a_lock() == 1, "the request to wait for the wine")
    first.finish()
    request.finish()
    assert [m["body"]["old_price_usd"] for m in published()][1:] == [Decimal("120.00"), Decimal("150.00")]
    assert Offer.objects.get().price_usd == Decimal("154.00")


def test_it_waits_for_another_merchants_price_of_the_wine_and_is_announced_after_it(key, wine):
    first = Writer(cast.merchant("083", "Merchant Y"), seen("150.00"))
    assert first.recorded.wait(30)
    request = Request(key, observation(), "d-1")
    until(lambda: waiting_for_a_lock() == 1, "the request to wait for the wine")
    first.finish()
    request.finish()
    assert [message["body"]["merchant_id"] for message in published()] == ["mch_083", "mch_082"]


def test_a_wine_that_was_renamed_while_it_waited_is_announced_by_its_new_name(key, wine):
    with transaction.atomic():
        Wine.objects.update(name="Château Montrose")
        request = Request(key, observation(), "d-1")
        until(lambda: run("SELECT pg_stat_clear_snapshot()", []) and waiting_for_a_lock() == 1, "the request to wait")
    request.finish()
    assert [message["body"]["wine_name"] for message in published()] == ["Château Montrose 2016"]


def test_prices_of_one_wine_sent_at_once_are_announced_in_the_order_of_their_commits(key, wine):
    """Each names as the price before it the one that was committed before it: none was judged by an older one."""
    others = [cast.merchant(f"09{n}", f"Merchant {n}") for n in range(3)]
    theirs = [credentials.create_key(merchant=other, note="", now=timezone.now())[1] for other in others]
    for turn in range(4):
        requests = [
            Request(sender, observation(f"{100 + 10 * turn + n}.00", occurred_at=at(turn)), f"{turn}-{n}")
            for n, sender in enumerate([key, key, *theirs])
        ]
        for request in requests:
            request.finish()
    prices = {}
    for message in published():
        body = message["body"]
        if message["type"] == "wine.price_changed":
            assert body["old_price_usd"] == prices.get(body["merchant_id"]), body
            prices[body["merchant_id"]] = body["new_price_usd"]
    assert prices == {offer.merchant_id: offer.price_usd for offer in Offer.objects.all()}
    assert FeedAnswer.objects.count() == RawBody.objects.count() == 4 * 5


def test_reading_uses_the_indexes_although_the_tables_were_small_when_it_was_planned(merchant, wine):
    with transaction.atomic():
        record(merchant, seen("120.00"))
        FeedAnswer.objects.create(merchant=merchant, key="d-1", body_sha256="")
        tables = ["pricing_wine", "pricing_offer", "pricing_feedanswer"]
        connection.cursor().execute(f"ANALYZE {', '.join(tables)}")
        count = "SELECT sum(seq_scan), sum(idx_scan) FROM pg_stat_xact_user_tables WHERE relname = ANY(%s)"
        before = run(count, [tables]).fetchone()
        request = FeedRequest(merchant, "price-changes", {}, b"", NOW)
        for _ in range(10):
            _name, offer, _versions = intake.read_offer(request, "wn_4417", "d-2")
            assert offer.price_usd == 120
        after = run(count, [tables]).fetchone()
    assert [later - sooner for later, sooner in zip(after, before, strict=True)] == [0, 30]
