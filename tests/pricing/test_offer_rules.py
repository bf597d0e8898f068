from datetime import timedelta
from decimal import Decimal
from itertools import permutations

import pytest

from pricing import price_rules
from pricing.price_rules import OfferState, PriceVerdict
from pricing.sale_states import EndReason
from tests.helpers.cast import NOW
from tests.helpers.pricing.observed import seen

MINUTE = timedelta(minutes=1)
FACTOR = Decimal(10)
# 189.00 since nine, last confirmed at ten.
CURRENT = OfferState(
    price_usd=Decimal("189.00"), occurred_at=NOW, seen_at=NOW + 60 * MINUTE, event_id="evt_1", updated_at=NOW
)
TABLE = [
    # price, minutes after nine, verdict
    ("154.00", 61, PriceVerdict.APPLIED),
    ("154.00", 60, PriceVerdict.STALE),  # the merchant said 189.00 for this very time: the first stays
    ("154.00", 30, PriceVerdict.STALE),  # between two times at which it was 189.00
    ("154.00", 0, PriceVerdict.STALE),
    ("154.00", -1, PriceVerdict.STALE),
    ("189.00", 61, PriceVerdict.UNCHANGED),
    ("189.00", 60, PriceVerdict.UNCHANGED),
    ("189.00", 30, PriceVerdict.UNCHANGED),
    ("189.00", 0, PriceVerdict.UNCHANGED),
    ("189.00", -1, PriceVerdict.STALE),  # it was so already before we knew: history
    ("1889.99", 61, PriceVerdict.APPLIED),
    ("1890.00", 61, PriceVerdict.HELD),  # exactly ten times: a point in the wrong place
    ("18.91", 61, PriceVerdict.APPLIED),
    ("18.90", 61, PriceVerdict.HELD),
    ("18900.00", 61, PriceVerdict.HELD),  # cents
    ("1.89", -1, PriceVerdict.HELD),  # nor does a suspect price become history unasked
]


@pytest.mark.parametrize(("price", "minutes", "verdict"), TABLE)
def test_the_verdict_about_an_observation(price, minutes, verdict):
    assert price_rules.decide(seen(price, NOW + minutes * MINUTE), CURRENT, hold_factor=FACTOR) is verdict


def test_the_first_price_of_a_wine_at_a_merchant_is_applied_whatever_it_is():
    assert price_rules.decide(seen("99999999.99"), None, hold_factor=FACTOR) is PriceVerdict.APPLIED


@pytest.mark.parametrize(("minutes", "verdict"), [(61, PriceVerdict.APPLIED), (30, PriceVerdict.STALE)])
def test_a_price_that_a_person_vouches_for_is_never_held(minutes, verdict):
    assert price_rules.decide(seen("18900.00", NOW + minutes * MINUTE), CURRENT, hold_factor=None) is verdict


def test_a_repeated_price_changes_only_seen_at():
    later = price_rules.confirm_offer(CURRENT, seen("189.00", NOW + 90 * MINUTE))
    assert later == OfferState(
        price_usd=Decimal("189.00"), occurred_at=NOW, seen_at=NOW + 90 * MINUTE, event_id="evt_1", updated_at=NOW
    )
    assert price_rules.confirm_offer(CURRENT, seen("189.00", NOW + MINUTE)) == CURRENT


def replayed(observations):
    current = None
    for observation in observations:
        verdict = price_rules.decide(observation, current, hold_factor=FACTOR)
        if verdict is PriceVerdict.APPLIED:
            current = price_rules.apply_price(observation, event_id="evt_2", now=NOW)
        elif verdict is PriceVerdict.UNCHANGED:
            current = price_rules.confirm_offer(current, observation)
    return current


def test_the_latest_price_wins_in_all_720_orders_of_six_observations():
    prices = ["189.00", "154.00", "189.00", "189.00", "160.00", "154.00"]
    six = [seen(price, NOW + number * MINUTE) for number, price in enumerate(prices)]
    for order in permutations(six):
        current = replayed([*order, order[0], order[3]])
        assert (current.price_usd, current.seen_at) == (Decimal("154.00"), NOW + 5 * MINUTE)


# --- Other money, and offers that end ---------------------------------------------------------------------------

IN_EUROS = OfferState(
    price_usd=Decimal("110.00"),
    occurred_at=NOW,
    seen_at=NOW + 60 * MINUTE,
    event_id="evt_1",
    updated_at=NOW,
    native_price=Decimal("100.00"),
    native_currency="EUR",
)
GONE = price_rules.end_offer(CURRENT, EndReason.SOLD_OUT, at=NOW + 70 * MINUTE, now=NOW)


def euros(price, minutes, dollars=None):
    usd = None if dollars is None else Decimal(dollars)
    return price_rules.PriceObservation("wn_4417", usd, NOW + minutes * MINUTE, Decimal(price), "EUR")


@pytest.mark.parametrize(
    ("observation", "verdict"),
    [
        (euros("100.00", 61), PriceVerdict.UNCHANGED),  # whatever it is in dollars
        (euros("100.00", 61, "9.00"), PriceVerdict.UNCHANGED),
        (euros("90.00", 61), PriceVerdict.NO_RATE),
        (euros("90.00", 61, "99.00"), PriceVerdict.APPLIED),
        (euros("90.00", 30, "99.00"), PriceVerdict.STALE),
        (euros("90.00", 30), PriceVerdict.NO_RATE),  # history is in dollars too
        (euros("1000.00", 61, "99.00"), PriceVerdict.HELD),  # ten times the euros, whatever the dollars
        (euros("1000.00", 61), PriceVerdict.HELD),
        (euros("999.99", 61, "9999.00"), PriceVerdict.APPLIED),
        (euros("100.50", 61, "110.00"), PriceVerdict.APPLIED),  # the rate hides no change
        (seen("110.00", NOW + 61 * MINUTE), PriceVerdict.APPLIED),  # the history needs the new amount
        (seen("100.00", NOW + 61 * MINUTE), PriceVerdict.APPLIED),
        (seen("1100.01", NOW + 61 * MINUTE), PriceVerdict.HELD),
    ],
)
def test_the_verdict_where_the_merchant_asks_in_another_currency(observation, verdict):
    assert price_rules.decide(observation, IN_EUROS, hold_factor=FACTOR) is verdict


@pytest.mark.parametrize(
    ("price", "minutes", "verdict"),
    [
        ("189.00", 71, PriceVerdict.RETURNED),
        ("154.00", 71, PriceVerdict.APPLIED),
        ("189.00", 70, PriceVerdict.UNCHANGED),  # of that very time: it is gone
        ("189.00", 65, PriceVerdict.UNCHANGED),
        ("154.00", 70, PriceVerdict.STALE),
        ("18900.00", 71, PriceVerdict.HELD),
    ],
)
def test_the_verdict_about_a_price_of_what_was_withdrawn(price, minutes, verdict):
    assert price_rules.decide(seen(price, NOW + minutes * MINUTE), GONE, hold_factor=FACTOR) is verdict


def test_a_stale_withdrawal_changes_nothing():
    assert price_rules.end_offer(CURRENT, EndReason.SOLD_OUT, at=NOW + 59 * MINUTE, now=NOW) == CURRENT
    assert (
        price_rules.end_offer(CURRENT, EndReason.SOLD_OUT, at=NOW + 60 * MINUTE, now=NOW).withdrawn_at
        == NOW + 60 * MINUTE
    )


def test_a_repeated_withdrawal_keeps_its_first_time_and_makes_prices_in_between_late():
    again = price_rules.end_offer(GONE, EndReason.SOLD_OUT, at=NOW + 90 * MINUTE, now=NOW)
    assert again.withdrawn_at == NOW + 70 * MINUTE
    assert price_rules.decide(seen("154.00", NOW + 80 * MINUTE), again, hold_factor=FACTOR) is PriceVerdict.STALE
    assert price_rules.decide(seen("189.00", NOW + 80 * MINUTE), again, hold_factor=FACTOR) is PriceVerdict.UNCHANGED


def test_what_returns_is_offered_since_then_at_the_price_it_had():
    back = price_rules.return_offer(GONE, seen("189.00", NOW + 80 * MINUTE), event_id="evt_2", now=NOW)
    assert back == OfferState(
        price_usd=Decimal("189.00"),
        occurred_at=NOW + 80 * MINUTE,
        seen_at=NOW + 80 * MINUTE,
        event_id="evt_2",
        updated_at=NOW,
    )


def test_in_all_orders_of_prices_and_withdrawals_the_latest_says_whether_it_is_offered():
    prices = [("189.00", 0), (None, 1), ("189.00", 2), ("154.00", 3), (None, 4), ("154.00", 5)]
    for length in (5, 6):
        for order in permutations(prices[:length]):
            current = None
            for price, minutes in order:
                at = NOW + minutes * MINUTE
                if price is None:
                    current = current and price_rules.end_offer(current, EndReason.SOLD_OUT, at=at, now=NOW)
                    continue
                verdict = price_rules.decide(seen(price, at), current, hold_factor=FACTOR)
                if verdict is PriceVerdict.APPLIED:
                    current = price_rules.apply_price(seen(price, at), event_id="evt_2", now=NOW)
                elif verdict is PriceVerdict.RETURNED:
                    current = price_rules.return_offer(current, seen(price, at), event_id="evt_2", now=NOW)
                elif verdict is PriceVerdict.UNCHANGED:
                    current = price_rules.confirm_offer(current, seen(price, at))
            # What was never offered cannot end: a withdrawal before any price is forgotten.
            if order[0][0] is not None:
                assert (current.withdrawn_at is not None) == (length == 5), order
