"""A signed webhook that nobody can read is a dead letter with its body, and its sender is told 2xx."""

import json

import pytest
from django.contrib.auth import get_user_model
from django.test import Client
from django.utils import timezone

from jobs.dead_letters import dry_run, redrive, services
from jobs.dead_letters.filters import Selection
from jobs.models import DeadLetter
from jobs.models.dead_letters import DeadLetterDecision
from jobs.queue import retention
from pricing.feeds import credentials
from pricing.feeds.errors import UNREADABLE_CODES
from pricing.following.shops.shopify import webhook as shopify
from pricing.models import FeedAnswer, IgnoredWebhook, Listing, RawBody
from tests.helpers.cast import with_app
from tests.helpers.feeds.client import nothing_written, refusal, unreadable
from tests.helpers.feeds.shops import SECRET, send, shopify_product, shopify_variant, signature
from tests.helpers.feeds.webhooks import DELIVERY, PRODUCT, SIGNED, SYSTEMS, TOPIC
from tests.helpers.pricing.observed import published

pytestmark = pytest.mark.django_db(transaction=True)

UNREADABLE = {
    "no JSON": (b"{", "invalid_json", None),
    "empty": (b"", "invalid_json", None),
    "no UTF-8": (b'{"id": "\xff"}', "invalid_encoding", None),
    "NUL": (b'{"id": "\x00"}', "invalid_encoding", None),
    "too deep": (b"[" * 2_000, "too_deep", None),
    "another shape": (b"[]", "expected_object", None),
    "HTML": (b"<html>502 Bad Gateway</html>", "invalid_json", None),
}


# A body of Shopify's for each code that an answer may name under `unreadable`.
CODES = {
    "invalid_encoding": b"\xff",
    "invalid_json": b"{",
    "duplicate_key": b'{"id": 7, "id": 8}',
    "too_deep": b"[" * 2_000,
    "expected_object": b"[]",
    "invalid_product": shopify_product(id="7"),
    "invalid_price": shopify_product(shopify_variant(11, "12,50")),
    "invalid_time": shopify_product(updated_at="yesterday"),
    "time_out_of_range": shopify_product(updated_at="2999-01-01T00:00:00Z"),
    "batch_too_large": shopify_product(*map(shopify_variant, range(1_001))),
    "unsupported_media_type": PRODUCT["shopify"],
    "invalid_event_id": PRODUCT["shopify"],
}
HEADERS = {
    "unsupported_media_type": {"Content-Type": "text/plain"},
    "invalid_event_id": {DELIVERY["shopify"]: None},
}


@pytest.fixture(autouse=True)
def _secrets(merchant, wine):
    type(merchant).objects.update(currency="USD")
    for kind in SYSTEMS:
        credentials.create_secret(merchant=merchant, note="", now=timezone.now(), text=SECRET, kind=kind)


@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize("name", UNREADABLE)
def test_it_becomes_a_dead_letter_with_the_body_the_error_and_the_merchant(system, name):
    body, code, field = UNREADABLE[name]
    before = timezone.now()
    response = send(system, body, {})
    assert unreadable(response) == (code, field)
    dead_letter, raw = DeadLetter.objects.get(), RawBody.objects.get()
    assert (dead_letter.subscription_name, dead_letter.message_type) == ("feed-intake", "feed.webhook_unreadable")
    assert (dead_letter.cause, dead_letter.receive_count, dead_letter.message_id) == ("permanent", 1, None)
    assert dead_letter.error_class == "FeedError"
    assert dead_letter.reason.startswith(f"{code} at {field}: " if field else f"{code}: ")
    assert (dead_letter.key, dead_letter.body["merchant_id"], dead_letter.body["source"]) == (
        "mch_082",
        "mch_082",
        system,
    )
    assert dead_letter.attributes["request_id"] == response["X-Request-ID"]
    assert dead_letter.event_id.startswith("evt_")
    assert [failure["reason"] for failure in dead_letter.failures] == [dead_letter.reason]
    assert before <= dead_letter.published_at == dead_letter.first_received_at <= timezone.now()
    assert bytes(raw.body) == body
    assert published() == []
    assert not Listing.objects.exists()


def test_each_code_that_is_described_is_there():
    assert set(CODES) == set(UNREADABLE_CODES)


@pytest.mark.parametrize("code", CODES)
def test_the_response_has_the_error_code(code):
    headers = {"X-Shopify-Triggered-At": None, **HEADERS.get(code, {})}
    assert unreadable(send("shopify", CODES[code], headers))[0] == code


@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize("type_", ["text/plain", "application/x-ndjson", "application/json; charset=latin-1"])
def test_in_another_media_type_it_is_kept_and_not_read(system, type_):
    for duplicate in (False, True):
        response = send(system, PRODUCT[system], {"Content-Type": type_})
        assert unreadable(response) == ("unsupported_media_type", None)
        assert response.json()["duplicate"] is duplicate
    assert json.loads(bytes(RawBody.objects.get().body)) == PRODUCT[system]
    assert not Listing.objects.exists()


@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize("id_", [None, "x" * 201])
def test_without_a_delivery_id_it_is_kept_and_not_read(system, id_):
    response = send(system, PRODUCT[system], {DELIVERY[system]: id_})
    assert unreadable(response) == ("invalid_event_id", DELIVERY[system].lower())
    assert "merchant_delivery_id" not in DeadLetter.objects.get().attributes
    assert not Listing.objects.exists()


@pytest.mark.parametrize("system", SYSTEMS)
def test_sent_again_it_is_the_same_dead_letter(system):
    answers = [send(system, b"{", {}).json() for _ in range(3)]
    assert [answer["duplicate"] for answer in answers] == [False, True, True]
    assert all(answer["unreadable"]["code"] == "invalid_json" for answer in answers)
    assert DeadLetter.objects.count() == RawBody.objects.count() == FeedAnswer.objects.count() == 1


def test_one_bad_variant_takes_nothing_of_the_webhook():
    bad = shopify_product(shopify_variant(11), shopify_variant(12, "12,50"))
    assert unreadable(send("shopify", bad, {})) == ("invalid_price", "variants[1].price")
    assert not Listing.objects.exists()


@pytest.mark.parametrize("system", SYSTEMS)
def test_unsigned_or_wrongly_signed_it_is_a_401_and_nothing_is_kept(system):
    assert refusal(send(system, b"{", {SIGNED[system]: None})) == (401, "missing_credentials", None)
    assert refusal(send(system, b"{", {SIGNED[system]: signature(b"[")})) == (401, "invalid_credentials", None)
    assert nothing_written()


def test_secrets_in_the_excerpt_are_masked():
    send("shopify", b'{"api_key": "opensesame"', {})
    assert "opensesame" not in str(DeadLetter.objects.values().get())


@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize("topic", ["orders/create", "customer.created", None, "x" * 5_000])
def test_an_unknown_topic_is_counted_and_no_dead_letter(system, topic):
    for body in (b"{", b'{"id": 7}'):
        response = send(system, body, {TOPIC[system]: topic})
        assert (response.status_code, response.json()["ignored"]) == (202, "unknown topic")
    ignored = IgnoredWebhook.objects.get()
    assert (ignored.system, ignored.count, ignored.last_topic) == (system, 2, (topic or "")[:100])
    assert nothing_written()


def test_a_good_one_after_it_is_recorded():
    send("shopify", b"{", {})
    answer = send("shopify", PRODUCT["shopify"], {DELIVERY["shopify"]: "next"}).json()
    assert answer["results"][0]["applied"] is True


@pytest.mark.slow
def test_the_admin_shows_it_beside_the_others():
    send("woocommerce", b"{", {})
    boss = with_app(get_user_model().objects.create_superuser("boss@winecellar.example", "x", name="Boss"))
    client = Client()
    client.force_login(boss)
    assert "feed-intake" in client.get("/admin/jobs/deadletter/").content.decode()
    page = client.get(f"/admin/jobs/deadletter/{DeadLetter.objects.get().pk}/change/").content.decode()
    assert "invalid_json" in page
    send("woocommerce", b"{", {TOPIC["woocommerce"]: "order.created"})
    assert "order.created" in client.get("/admin/pricing/ignoredwebhook/").content.decode()


def test_it_is_kept_as_long_as_any_dead_letter(settings):
    send("woocommerce", b"{", {})
    before = timezone.now() - settings.DEAD_LETTER_RETENTION
    DeadLetter.objects.update(dead_lettered_at=before)
    assert retention.purge_dead_letters(timezone.now(), batch=10) == 0
    DeadLetter.objects.update(decision="discard", decided_at=before, decided_by="1", note="a test", waits_from=None)
    assert retention.purge_dead_letters(timezone.now() - settings.DEAD_LETTER_RETENTION, batch=10) == 1


@pytest.mark.slow
def test_a_redrive_processes_the_dead_letter_once_the_adapter_is_fixed(monkeypatch, wine):
    """Re-adapting what never was a message makes listings and events of its own; redriving it as it is cannot be."""
    send("shopify", shopify_product(shopify_variant(11, "12,50")), {})
    one = Selection(subscription="feed-intake")
    as_is = dry_run.check_selection(one, kind=DeadLetterDecision.REDRIVE, now=timezone.now())
    still = dry_run.check_selection(one, kind=DeadLetterDecision.READAPT, now=timezone.now())
    assert (as_is.sendable, still.sendable) == (0, 0)
    assert "the message could not be published" in as_is.summary
    assert "the request still cannot be read" in still.summary
    broken = shopify.adapt

    def fixed_adapter(headers, document, **given):
        for variant in document["variants"]:
            variant["price"] = variant["price"].replace(",", ".")
        return broken(headers, document, **given)

    monkeypatch.setattr(shopify, "adapt", fixed_adapter)
    assert dry_run.check_selection(one, kind=DeadLetterDecision.READAPT, now=timezone.now()).sendable == 1
    run = services.redrive(
        selection=one, kind=DeadLetterDecision.READAPT, by="x", note="mended", now=timezone.now()
    ).redrive
    redrive.step(run.pk)
    redrive.step(run.pk)
    run.refresh_from_db()
    assert (run.state, run.counts) == ("done", {"applied": 1})
    assert Listing.objects.count() == 1
    assert DeadLetter.objects.get().decision == "readapt"
