"""The corners of the rule: what is news to a new alert, after a lapse, and while the history is behind."""

from decimal import Decimal

import pytest

from alerts.decide.inputs import PriceOrigin, WineMemory
from alerts.decide.rules import DecisionOutcome, needs_past
from pricing.money.conversion import Converted
from tests.helpers.alerts.situations import (
    ANY_DROP,
    AT_160,
    BACK_IN_STOCK,
    DAY,
    GONE,
    HOUR,
    MET,
    NEW_LOW,
    RISEN,
    RULES,
    decision_on,
    offer,
    wine,
)
from tests.helpers.pricing.pasts import NOW, SOLD_OUT

NEW, CREATED = WineMemory(is_new=True), NOW - HOUR
RETURN, FIRST_IMPORT = PriceOrigin.RETURN, PriceOrigin.FIRST_IMPORT
BRIEFLY_SOLD_OUT = {10: 154, 0.5: SOLD_OUT}


def is_emailed(alert, memory, situation):
    return decision_on(alert, memory, situation).outcome is DecisionOutcome.EMAILED


@pytest.mark.parametrize(
    ("best", "is_news"),
    [
        pytest.param(offer(150, old_price=200, changed_at=CREATED - HOUR), False, id="a drop before the alert"),
        pytest.param(offer(150, old_price=200, changed_at=CREATED), True, id="a drop in the same instant"),
        pytest.param(
            offer(150, origin=PriceOrigin.ARRIVAL, arrived_at=CREATED), True, id="an arrival in the same instant"
        ),
        pytest.param(offer(150, origin=RETURN), True, id="back in stock"),
        pytest.param(offer(150, origin=RETURN, lapsed_at=NOW - DAY), False, id="only confirmed again"),
        pytest.param(offer(150), False, id="no earlier price is known"),
    ],
)
def test_a_new_alert_without_a_price_reports_what_has_happened_since_it_began(best, is_news):
    assert is_emailed(ANY_DROP._replace(created_at=CREATED), NEW, wine(best)) is is_news


@pytest.mark.parametrize(
    ("found_at", "is_news"),
    [pytest.param(CREATED - HOUR, False, id="before the alert"), pytest.param(CREATED, True, id="in the same instant")],
)
def test_a_low_in_a_shops_first_import_is_news_unless_it_is_older_than_the_alert(found_at, is_news):
    situation = wine(offer(150, origin=FIRST_IMPORT, changed_at=found_at), is_new_low=True)
    assert is_emailed(NEW_LOW._replace(created_at=CREATED), WineMemory(), situation) is is_news


def test_a_new_alert_for_lows_is_silent_about_an_ordinary_price():
    assert not is_emailed(NEW_LOW, NEW, wine(offer(150)))


@pytest.mark.parametrize(
    ("situation", "is_news"),
    [
        pytest.param(wine(offer(154, old_price=170), history=BRIEFLY_SOLD_OUT), True, id="it was above the price"),
        pytest.param(wine(offer(154), history=BRIEFLY_SOLD_OUT), False, id="it was only sold out"),
        pytest.param(
            wine(offer(154, old_price=170, origin=RETURN), history=BRIEFLY_SOLD_OUT),
            False,
            id="a shop is back that was dearer long ago",
        ),
        pytest.param(wine(offer(154)), True, id="nothing has returned, so it had risen"),
        pytest.param(wine(offer(154, origin=RETURN, is_lowered=False)), False, id="the best offer has returned"),
        pytest.param(wine(offer(154), offer(158, at="B", origin=RETURN)), False, id="another offer has just returned"),
        pytest.param(
            wine(offer(154), offer(170, at="B", origin=RETURN, is_lowered=False)),
            True,
            id="another offer returned earlier",
        ),
    ],
)
def test_a_known_price_is_news_again_after_a_rise_even_if_the_history_is_behind(situation, is_news):
    assert is_emailed(AT_160, GONE, situation) is is_news


@pytest.mark.parametrize(
    ("alert", "memory", "lapsed_at", "is_news"),
    [
        pytest.param(BACK_IN_STOCK, WineMemory(), NOW - HOUR, False, id="it was in stock all along"),
        pytest.param(BACK_IN_STOCK, GONE, GONE.emailed_at, False, id="it lapsed in the instant of the last email"),
        pytest.param(AT_160, RISEN, NOW - 2 * DAY, True, id="the price has risen since a later email"),
    ],
)
def test_an_offer_that_is_confirmed_again(alert, memory, lapsed_at, is_news):
    assert is_emailed(alert, memory, wine(offer(154, origin=RETURN, lapsed_at=lapsed_at))) is is_news


def test_a_price_that_falls_back_but_stays_above_the_last_email_is_no_drop():
    memory = MET._replace(emailed_at=NOW - 10 * DAY, noted_price=Decimal(200))
    assert not is_emailed(ANY_DROP, memory, wine(offer(170, old_price=200)))


def test_a_sale_is_not_kept_for_later_if_its_email_went_out_in_the_same_instant():
    decision = decision_on(ANY_DROP, MET._replace(emailed_at=NOW), wine(offer(154), history={90: 200}))
    assert (decision.outcome, decision.memory.recheck_at) == (DecisionOutcome.NOT_EMAILED, None)


def test_a_shops_first_import_swallows_no_news_that_waits():
    assert is_emailed(ANY_DROP, WineMemory(recheck_at=NOW), wine(offer(150, origin=FIRST_IMPORT)))


def test_news_that_is_due_ends_if_the_price_has_risen():
    assert decision_on(AT_160, RISEN._replace(recheck_at=NOW), wine(offer(170))).memory.recheck_at is None


def test_drops_are_measured_from_a_found_price_and_not_from_one_below_the_search():
    search, too_cheap = ANY_DROP._replace(floor=Decimal(100)), WineMemory(noted_price=Decimal(80))
    found = decision_on(search, too_cheap, wine(offer(120, origin=PriceOrigin.INDEX)))
    assert found.outcome is DecisionOutcome.NOT_EMAILED
    assert is_emailed(search, found.memory, wine(offer(110, old_price=120)))


def test_an_alert_knows_the_offer_that_meets_it_without_an_email():
    assert decision_on(AT_160, GONE, wine(offer(154, origin=RETURN))).memory.offer_id == "evt_A"


def test_only_an_alert_that_follows_the_best_price_notes_a_rise():
    assert decision_on(AT_160, MET, wine(offer(170))).memory == RISEN
    assert decision_on(NEW_LOW, MET, wine(offer(170))).memory == GONE


@pytest.mark.parametrize(
    ("price", "earlier", "is_drop"),
    [
        pytest.param("0.09", "0.10", True, id="a cent less"),
        pytest.param("0.10", "0.10", False, id="the same"),
    ],
)
def test_the_leeway_for_a_converted_price_never_makes_a_drop_of_no_change(price, earlier, is_drop):
    assert RULES.is_drop(Decimal(price), Converted(earlier)) is is_drop


@pytest.mark.parametrize(
    ("alert", "memory", "best", "may_be_news"),
    [
        pytest.param(AT_160, WineMemory(), offer(170), False, id="above the price"),
        pytest.param(AT_160, NEW, offer(150, changed_at=NOW - 60 * DAY), True, id="an old price meets a new target"),
        pytest.param(ANY_DROP, NEW, offer(150, changed_at=NOW - 60 * DAY), False, id="an old price without a target"),
        pytest.param(ANY_DROP._replace(created_at=NOW), NEW, offer(150), True, id="a price as new as the alert"),
        pytest.param(AT_160, MET, offer(150, is_lowered=False), False, id="known, and not lowered"),
        pytest.param(NEW_LOW, WineMemory(), offer(150, is_lowered=False), False, id="no low without a cut"),
    ],
)
def test_the_rule_asks_for_the_past_only_of_a_wine_that_may_be_news(alert, memory, best, may_be_news):
    assert needs_past(alert, memory, wine(best), now=NOW) is may_be_news
