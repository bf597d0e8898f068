"""An undone merge gives each bottle its wine back, and keeps what its owner has chosen."""

import pytest

from jobs.testing import run_pending
from pricing.corrections import services as corrections
from pricing.models import Correction
from tests.helpers.cast import NOW
from tests.helpers.cellars.cast import cellar
from tests.helpers.cellars.links import appears, state, typed
from winecellar.cellars.bottles.services import link_wine
from winecellar.cellars.models import Bottle

pytestmark = [pytest.mark.slow, pytest.mark.django_db(transaction=True)]


def merge(wine, into):
    correction = corrections.merge(wine_id=wine.pk, into_id=into.pk, now=NOW)
    run_pending("bottle-matching")
    return correction


def undo(correction):
    corrections.undo(correction_id=correction.pk, now=NOW)
    run_pending("bottle-matching")


def test_bottles_go_back_through_two_merges():
    wines = [appears(name, name=f"Old Friend {name}", producer="") for name in ("Anna", "Berta", "Clara")]
    rows = [typed("Gift", of=wine) for wine in wines]
    first, second = merge(wines[0], wines[1]), merge(wines[1], wines[2])
    undo(second)
    assert [state(row)[0] for row in rows] == [wines[1], wines[1], wines[2]]
    undo(first)
    assert [state(row)[0] for row in rows] == wines


def test_a_choice_that_the_owner_has_made_since_the_merge_stays():
    montrose, other = appears(), appears("2", name="Old Friend", producer="")
    row = typed(of=montrose)
    correction = merge(montrose, other)
    link_wine(cellar=cellar(), bottle_id=row.pk, wine=other, now=NOW)
    undo(correction)
    assert state(row) == (other, None)


def test_the_choice_of_a_wine_without_a_vintage_is_back_after_a_merge_into_another_year():
    undated, other = appears(vintage=None, vintage_unknown=True), appears("2", name="Old Friend", producer="")
    row = typed(of=undated, vintage=2010)
    correction = merge(undated, other)
    assert state(row) == (None, other)
    undo(correction)
    assert (*state(row), row.linked_by) == (undated, None, "person")


def test_a_name_that_fits_both_wines_is_a_question_again_and_an_older_link_stays():
    first = appears()
    older = typed()
    twin = appears("2")
    asked = typed()
    correction = merge(twin, first)
    assert state(asked) == (first, None)
    undo(correction)
    assert (state(older)[0], state(asked)[0]) == (first, None)
    assert asked.guess in (first, twin)


def test_a_merge_that_has_only_the_ids_of_its_bottles_gives_them_back():
    montrose, other = appears(), appears("2", name="Old Friend", producer="")
    rows = [typed("Gift", of=montrose), typed("Gift", of=montrose, vintage=2010)]
    correction = merge(montrose, other)
    Bottle.objects.update(merged_from="")
    older_record = {kind: ids for kind, ids in correction.moved.items() if not kind.startswith("own_")}
    Correction.objects.update(moved=older_record)
    undo(correction)
    assert [(state(row)[0], row.relative) for row in rows] == [(montrose, None), (None, montrose)]
