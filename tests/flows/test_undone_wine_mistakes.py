"""After an undo, the site is as if the wines had never been merged or joined, or the listing moved."""

from datetime import timedelta

import pytest

from tests.helpers import soak
from tests.helpers.alerts.simulation import SiteClock
from tests.helpers.clean import empty_database
from tests.helpers.corrections.two_sites import (
    GLORIA,
    MISTAKES,
    NEW_TALBOT,
    NEWS_OF_A_CHANGE,
    SOLD_OUT,
    TALBOT,
    WineSite,
    draw_steps,
)

pytestmark = [pytest.mark.slow, pytest.mark.django_db(transaction=True)]

SHOPS = [("send", "a", {TALBOT: 45}), ("send", "b", {GLORIA: 70})]
ERR, UNDO = ("err",), ("undo",)


@pytest.fixture
def compare(monkeypatch, tmp_path):
    """Takes the steps on both sites, and compares these after them, and again after each of the `later` steps."""
    clock = SiteClock(monkeypatch, step=timedelta(milliseconds=1))
    start = clock.now

    def run(mistake, steps, later):
        clock.now = start
        site = WineSite(clock, tmp_path, mistake).take(steps)
        states = [site.read() | {"emails": None}, *(site.take([step]).read() for step in later)]
        assert not [subject for _, subject in site.emails_of_undo if NEWS_OF_A_CHANGE.search(subject)]
        return states

    def compare(mistake, steps, later=()):
        print(*steps, *later, sep="\n")  # shown if the test fails
        expected = run(None, steps, later)
        empty_database()
        for right, corrected in zip(expected, run(mistake, steps, later), strict=True):
            if mistake == "merge":
                _take_out_mixed_history(right, corrected)
            assert not (differences := list(_list_differences(right, corrected))), "\n".join(differences)

    return compare


def _list_differences(right, corrected, where=""):
    if isinstance(right, dict) and isinstance(corrected, dict):
        for key in {**right, **corrected}:
            yield from _list_differences(right.get(key), corrected.get(key), f"{where} {key}")
    elif isinstance(right, list) and isinstance(corrected, list) and len(right) == len(corrected):
        for one, other in zip(right, corrected, strict=True):
            yield from _list_differences(one, other, where)
    elif right != corrected:
        yield f"{where}: {corrected} instead of {right}"


def _take_out_mixed_history(right, corrected):
    """Checks the history of the shop that sells both wines, which cannot be equal after a merge.

    While they were one wine, the shop had one offer, and no event recorded the changes of its dearer listing. So
    each wine may lack some prices there, also as the last one of an ended offer. It has none of the other's.
    A list's report compares by wine, so those of that time say what happened to the one offer.
    """
    for site in (right, corrected):
        site["reports"].pop(("mch_c", "meanwhile"), None)
    for key in [(TALBOT, "mch_c"), (GLORIA, "mch_c")]:
        true_prices = set(right["prices"].pop(key, ()))
        assert set(corrected["prices"].pop(key, ())) <= true_prices
        for site in (right, corrected):
            site["stock"].pop(key, None)
            for price, state, reason in site["offers"].get(key, ()):
                if state != "on_sale":
                    assert (price,) in true_prices
                    site["offers"][key] = [(None, state, reason)]


@pytest.mark.sampled
@pytest.mark.parametrize("seed", range(soak.number(2, 60)))
def test_a_site_that_has_undone_a_mistake_equals_one_that_never_made_it(compare, seed):
    compare(MISTAKES[seed % len(MISTAKES)], *draw_steps(seed))


def test_bottles_and_notes_have_their_wine_back_also_in_rows_that_were_split_off(compare):
    bought = [("buy", TALBOT, how, how) for how in ("page", "linked", "typed")] + [("buy", GLORIA, "page")]
    compare("merge", [*SHOPS, *bought, ("taste", TALBOT), ERR, ("shelve",), ("buy", TALBOT, "typed"), UNDO])


@pytest.mark.cases(1)
@pytest.mark.parametrize("mistake", ["merge", "move"])
def test_a_listing_that_came_meanwhile_goes_to_the_wine_of_its_name(compare, mistake):
    shops = [*SHOPS, ("send", "c", {TALBOT: 47})]
    compare(mistake, [*shops, ERR, ("send", "d", {TALBOT: 44}), ("send", "e", {GLORIA: 69}), UNDO])


@pytest.mark.cases(1)
@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_vintage_that_came_meanwhile_goes_to_the_family_of_its_name(compare, mistake):
    owned = [("buy", GLORIA, how, how, 2018) for how in ("page", "typed")]
    compare(mistake, [*SHOPS, *owned, ERR, ("send", "a", {TALBOT: 45, NEW_TALBOT: 40}), UNDO])


@pytest.mark.expensive
def test_a_wine_that_really_came_back_while_its_listing_was_elsewhere_is_back_in_stock(monkeypatch, tmp_path):
    site = WineSite(SiteClock(monkeypatch, step=timedelta(milliseconds=1)), tmp_path, "move")
    site.take([*SHOPS, ("send", "a", {TALBOT: SOLD_OUT}), ("watch", TALBOT, "back"), ERR])
    site.take([("send", "a", {TALBOT: 45}), UNDO])
    assert [subject for _, subject in site.emails] == [f"{TALBOT} is $45.00 at Shop a, back in stock"]


def test_a_listing_that_returns_to_its_wine_is_not_back_in_stock(compare):
    compare("move", [*SHOPS, ("watch", TALBOT, "back"), ERR, ("wait", 2), UNDO])


@pytest.mark.cases(1)
@pytest.mark.parametrize("later_price", [44, 48])
def test_a_search_is_met_by_its_own_wine(compare, later_price):
    meanwhile = [("send", "a", {TALBOT: SOLD_OUT}), ("send", "a", {TALBOT: 44})]
    steps = [*SHOPS, ("watch", TALBOT, "search", 46), ERR, *meanwhile, UNDO]
    compare("merge", steps, [("send", "a", {TALBOT: later_price})])


def test_a_price_of_the_other_wine_does_not_keep_back_the_email_about_a_further_drop(compare):
    compare("merge", [*SHOPS, ("watch", GLORIA, "threshold", 71), ERR, UNDO], [("send", "b", {GLORIA: 60})])


@pytest.mark.cases(1)
@pytest.mark.parametrize(
    "meanwhile",
    [[("end_offers", "c")], [("send", "c", {TALBOT: SOLD_OUT, GLORIA: 68}), ("end_offers", "c")]],
    ids=["both unconfirmed", "one sold out"],
)
def test_each_offer_of_a_shop_that_sells_both_wines_has_the_state_of_its_listing(compare, meanwhile):
    compare("merge", [*SHOPS, ("send", "c", {TALBOT: 47, GLORIA: 68}), ERR, *meanwhile, UNDO])
