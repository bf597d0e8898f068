"""Webhooks of one shop at the same moment: no deadlock, no 500, and what was said last stands."""

from collections import Counter
from typing import Any

import pytest
from django.utils import timezone

from jobs.models import DeadLetter
from pricing.feeds import credentials
from pricing.models import AnyOffer, FeedAnswer, Listing, RawBody
from tests.helpers import cast
from tests.helpers.feeds.retries import until_taken
from tests.helpers.feeds.shops import SECRET, send, shopify_product, shopify_variant
from tests.helpers.pricing.observed import published
from tests.helpers.threads import at_once

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
SIZES = {"75cl": 750, "37.5cl": 375, "Magnum": 1500, "3 l": 3000}


@pytest.fixture(autouse=True)
def _shop(db: None) -> None:
    seller = cast.merchant()
    type(seller).objects.update(currency="USD")
    credentials.create_secret(merchant=seller, note="", now=timezone.now(), text=SECRET, kind="shopify")
    # Ids that sort against the order of the variants.
    for number, size in enumerate(SIZES.values()):
        cast.wine(str(9 - number), size_ml=size)


def patiently(content: Any, headers: dict[str, str]) -> Any:
    """Sent as the shop sends it: a 503 is followed by the same again."""
    return until_taken(
        lambda: send("shopify", content, headers),
        lambda answer: answer.status_code,
        lambda answer: answer.get("Retry-After"),
    )


def webhook(turn: int, number: int, minute: int) -> Any:
    """The same product as four hooks say it: all variants, the other way round, half of them, or deleted."""
    sizes = list(SIZES)
    variants = [shopify_variant(id_, f"{100 + id_}.00", size) for id_, size in enumerate(sizes, start=11)]
    variants.append(shopify_variant(100 + turn, "250.00", "75cl"))  # each turn a new one, of a wine that there is
    shown = [variants, variants[::-1], variants[::2], []][number]
    headers = {
        "X-Shopify-Webhook-Id": f"{turn}-{number}",
        "X-Shopify-Triggered-At": f"2026-03-14T{minute // 60:02}:{minute % 60:02}:00Z",
    }
    if not shown:
        return patiently({"id": 7}, {**headers, "X-Shopify-Topic": "products/delete"})
    return patiently(shopify_product(*shown, title="Ch. Montrose 2016"), headers)


@pytest.mark.expensive
def test_different_webhooks_on_the_same_listings_at_once_are_all_taken() -> None:
    turns, statuses = 12, Counter[int]()
    for turn in range(turns):
        # The first of all is the latest in every third turn, the deletion in the others.
        minutes = [turn * 10 + 4, turn * 10 + 1, turn * 10 + 2, turn * 10 + (3 if turn % 3 == 0 else 5)]
        answers = at_once(4, lambda number, turn=turn, minutes=minutes: webhook(turn, number, minutes[number]))
        statuses.update(answer.status_code for answer in answers)
        gone = {offer.withdrawn_at is not None for offer in AnyOffer.objects.all()}
        assert gone == {turn % 3 != 0}, turn
    assert statuses == {202: 4 * turns}
    assert not DeadLetter.objects.exists()
    assert Listing.objects.count() == len(SIZES) + turns


@pytest.mark.parametrize("body", [None, b"{"])
def test_64_copies_of_one_webhook_at_once_are_taken_once(body: bytes | None) -> None:
    document = shopify_product(shopify_variant(11)) if body is None else body
    answers = at_once(64, lambda _: patiently(document, {}))
    assert Counter(answer.status_code for answer in answers) == {202: 64}
    assert Counter(answer.json()["duplicate"] for answer in answers) == {False: 1, True: 63}
    assert FeedAnswer.objects.count() == RawBody.objects.count() == 1
    assert (AnyOffer.objects.count(), len(published()), DeadLetter.objects.count()) == (
        (1, 1, 0) if body is None else (0, 0, 1)
    )
