"""Why a value changed."""

from decimal import Decimal

import pytest
from hypothesis import given
from hypothesis import strategies as st

from winecellar.cellars.valuation.labels import CAUSES
from winecellar.cellars.valuation.value_changes import ValuationLine, explain_change
from winecellar.cellars.value_sources import Source

D = Decimal


def line(bottle: int, quantity: int, unit: str | None, source: Source = Source.OFFER) -> ValuationLine:
    return ValuationLine(bottle, quantity, None if unit is None else D(unit), source)


@pytest.mark.parametrize(
    ("before", "after", "rate", "causes"),
    [
        ([line(1, 2, "10")], [line(1, 2, "12")], "1", {"price": D(4)}),
        ([line(1, 3, "10")], [line(1, 1, "12")], "1", {"removed": D(-20), "price": D(2)}),
        ([line(1, 1, "10")], [line(1, 3, "12")], "1", {"added": D(24), "price": D(2)}),
        ([], [line(1, 2, "10")], "1", {"added": D(20)}),
        ([line(1, 2, "10")], [], "1", {"removed": D(-20)}),
        ([line(1, 2, "10")], [line(1, 2, "11")], "1.1", {"rate": D(2)}),
        ([line(1, 2, "10")], [line(1, 2, "12")], "1.1", {"rate": D(2), "price": D(2)}),
        ([line(1, 1, "10")], [line(1, 3, "11")], "1.1", {"added": D(22), "rate": D(1)}),
        ([line(1, 2, "10")], [line(1, 2, "10")], "1.1", {"rate": D(2), "price": D(-2)}),
        ([line(1, 1, "10", Source.PAID)], [line(1, 1, "15")], "1", {"matched": D(5)}),
        ([line(1, 1, "10", Source.IMPORTED)], [line(1, 1, "15")], "1", {"matched": D(5)}),
        ([line(1, 1, "10")], [line(1, 1, "15", Source.PAID)], "1", {"revalued": D(5)}),
        ([line(1, 1, "10", Source.LAST_OFFER)], [line(1, 1, "15")], "1", {"price": D(5)}),
        ([line(1, 1, "10", Source.OWN)], [line(1, 1, "8", Source.OWN)], "1", {"revalued": D(-2)}),
        ([line(1, 1, None, Source.NONE)], [line(1, 1, "8")], "1", {"matched": D(8)}),
    ],
)
def test_a_change_is_split_by_cause(before: list, after: list, rate: str, causes: dict) -> None:
    change = explain_change(before, after, rate_changes={"USD": D(rate)})
    every = {name: change.amount(name) for name in CAUSES}
    assert {name: amount for name, amount in every.items() if amount} == causes


LINES = st.dictionaries(
    st.integers(1, 6),
    st.tuples(st.integers(1, 40), st.none() | st.decimals(D("0.01"), 9999, places=2), st.sampled_from(list(Source))),
).map(lambda rows: [ValuationLine(id_, *facts) for id_, facts in rows.items()])


@pytest.mark.slow
@given(LINES, LINES, st.decimals(D("0.1"), 10, places=6))
def test_the_causes_add_up_to_the_difference_to_the_cent(
    before: list[ValuationLine], after: list[ValuationLine], rate: Decimal
) -> None:
    difference = sum(one.value for one in after) - sum(one.value for one in before)
    change = explain_change(before, after, rate_changes={"USD": rate})
    assert change.total == difference
    assert sum(change.amount(cause) for cause in CAUSES) == difference
