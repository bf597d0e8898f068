"""Which messages make an alert look at a wine, and which leave that to its check or to a correction."""

from decimal import Decimal

import pytest

from alerts.decide.candidates import LockedAlert
from alerts.decide.memories import NOTHING_STORED, StoredMemory
from alerts.decide.rules import DecisionOutcome
from alerts.decide.triggers import Occasion, Trigger
from alerts.decide.watches import make_watch
from tests.helpers.alerts.situations import DAY, GONE, HOUR, MET, RULES, WINE, change, market, stored
from tests.helpers.pricing.pasts import NOW, offer_with

BOTTLE = LockedAlert._make([None] * len(LockedAlert._fields))._replace(
    id=1, kind="threshold", currency="USD", target=Decimal(160), wine_id=WINE, state="armed"
)
SEARCH = BOTTLE._replace(wine_id=None, has_matches=True)
NEW_LOW, BACK_IN_STOCK = (BOTTLE._replace(kind=kind, target=None) for kind in ("low", "back"))
ARMED, FIRED = StoredMemory("armed"), StoredMemory.of(MET, "USD")

CUT, RISE = change(170, 150), change(140, 150)
CHECK = Trigger("evt_check", Occasion.CHECK, WINE, BOTTLE.id, asked_at=NOW + HOUR)
CORRECTED = Trigger("evt_corrected", Occasion.CORRECTION, WINE)
INDEXED = Trigger("evt_indexed", Occasion.COVERED, WINE)
REINDEXED = INDEXED._replace(new_price_ids=frozenset(), asked_at=NOW + HOUR)


def pending(alert):
    return alert._replace(state="pending")


@pytest.mark.parametrize(
    ("alert", "memory", "trigger", "looks"),
    [
        pytest.param(pending(BOTTLE), ARMED, CHECK, True, id="its check"),
        pytest.param(BOTTLE, ARMED, CHECK, False, id="a check that is done"),
        pytest.param(pending(BOTTLE), ARMED, CHECK._replace(wine_id="wn_old"), False, id="a check of its earlier wine"),
        pytest.param(pending(BOTTLE), ARMED, CUT, False, id="a cut that its check will see"),
        pytest.param(pending(SEARCH), ARMED, CUT, True, id="a cut that a search's check may have passed"),
        pytest.param(
            pending(SEARCH), NOTHING_STORED, REINDEXED, False, id="a found wine that a search's check will report"
        ),
        pytest.param(SEARCH._replace(shop="Corner"), ARMED, CUT, False, id="a cut at a shop that a search leaves out"),
        pytest.param(SEARCH, NOTHING_STORED, INDEXED, True, id="a wine that is new to a search"),
        pytest.param(SEARCH, ARMED, INDEXED, False, id="a wine that a search knows"),
        pytest.param(SEARCH, NOTHING_STORED, RISE, False, id="a rise of a wine that a search does not know"),
        pytest.param(
            SEARCH._replace(kind="any", target=None), NOTHING_STORED, RISE, True, id="that rise, without a price"
        ),
        pytest.param(BOTTLE, FIRED, CORRECTED, True, id="a correction of a wine at its price"),
        pytest.param(BOTTLE, ARMED, CORRECTED, False, id="a correction while it waits"),
        pytest.param(NEW_LOW, FIRED, CORRECTED, False, id="a correction after a low"),
        pytest.param(SEARCH, ARMED, CORRECTED, True, id="a correction of a search's wine"),
    ],
)
def test_an_alert_looks_at_a_wine_for(alert, memory, trigger, looks):
    watch = make_watch([alert], (WINE,), memory, "", market([stored(150)], [trigger]))
    assert (watch is not None) is looks


def test_a_search_that_is_being_checked_notices_that_a_wine_has_sold_out():
    batch = market([stored(150, withdrawn_at=NOW)], [change(None, None)])
    assert not make_watch([pending(SEARCH)], (WINE,), FIRED, "", batch).decide(batch, RULES).memory.is_met


@pytest.mark.parametrize(
    ("alert", "memory", "is_emailed"),
    [
        pytest.param(BACK_IN_STOCK, StoredMemory.of(GONE, "USD"), False, id="in stock is not back in stock"),
        pytest.param(
            BOTTLE._replace(kind="any", target=None), StoredMemory.of(GONE, "USD"), True, id="a drop still counts"
        ),
    ],
)
def test_the_check_of_a_resumed_alert(alert, memory, is_emailed):
    batch = market([stored(120, occurred_at=NOW - HOUR)], [CHECK])
    batch.add_past({WINE: [offer_with({2: 154, HOUR / DAY: 120})]}, [])
    decision = make_watch([pending(alert)], (WINE,), memory, "", batch).decide(batch, RULES)
    assert (decision.outcome is DecisionOutcome.EMAILED) is is_emailed
