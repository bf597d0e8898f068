"""Merchants send prices on terms: by the case, in bond, in a gift box."""

import pytest

from pricing.models import AnyOffer
from tests.helpers.feeds.client import observation, refusal
from tests.helpers.feeds.withdrawals import T1, withdrawal

pytestmark = pytest.mark.django_db
CASE = {"basis": "in_bond", "bottles": 6}


def test_a_case_is_an_offer_per_bottle_beside_the_plain_one(feed, wine):
    sent = [observation(occurred_at=T1), observation(price="1000.00", terms=CASE, occurred_at=T1)]
    assert feed.post({"observations": sent}).json()["ignored_fields"] == 0
    case = AnyOffer.objects.exclude(terms="").get()
    assert (case.terms, str(case.price_usd), case.case_price, case.tax) == (
        "in_bond,case_6",
        "166.67",
        1000,
        "excluded",
    )
    feed.post(withdrawal(terms=CASE))
    assert AnyOffer.objects.exclude(terms="").get().withdrawn_at
    bottle = AnyOffer.objects.get(terms="")
    assert (bottle.price_usd, bottle.withdrawn_at) == (189, None)


@pytest.mark.parametrize(
    ("terms", "read", "ignored"),
    [
        ({}, "", 0),
        ({"basis": "ordinary", "bottles": 1, "gift_box": False}, "", 0),
        ({"gift_box": True, "colour": "gold"}, "gift_box", 1),
        ("en_primeur", "en_primeur", 0),
        ("ex VAT", "ex_vat", 0),
        ("30 days", "", 1),
        (None, "", 1),
    ],
)
def test_terms_are_read_or_counted_as_ignored(feed, wine, terms, read, ignored):
    assert feed.post(observation(terms=terms)).json()["ignored_fields"] == ignored
    assert [each.terms for each in AnyOffer.objects.all()] == [read]


@pytest.mark.parametrize(
    ("name", "value"),
    [("basis", "bonded"), ("basis", []), ("bottles", 0), ("bottles", "6"), ("bottles", 1.5), ("gift_box", "yes")],
)
def test_invalid_terms_are_refused(feed, wine, name, value):
    assert refusal(feed.post(observation(terms={name: value}))) == (422, "invalid_terms", f"terms.{name}")
