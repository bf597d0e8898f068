"""An import can be undone while a worker still prepares its rows."""

import pytest
from django.db import transaction

from tests.helpers.cast import NOW
from tests.helpers.cellars.cast import cellar
from tests.helpers.cellars.links import imported
from tests.helpers.jobs.sessions import elsewhere, waits_for_a_lock
from tests.helpers.waiting import wait_until
from winecellar.cellars.importing.undo import undo_import
from winecellar.cellars.matching.facts import describe_bottles
from winecellar.cellars.matching.links import match_due_in_cellar
from winecellar.cellars.models import Bottle

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


def start_undo(other, import_):
    undo = other.start(lambda: undo_import(cellar=cellar(), import_id=import_.pk, now=NOW))
    wait_until(waits_for_a_lock)
    return undo


def test_an_undo_waits_for_rows_that_are_being_matched():
    """Postgres checks the foreign keys of a row that was updated twice, which locks its import at the commit."""
    import_ = imported("Morgon,2020,2")
    with elsewhere() as other:
        with transaction.atomic():
            Bottle.objects.update(matched_version=0)
            match_due_in_cellar(cellar().pk)
            undo = start_undo(other, import_)
        assert undo.result() == 0
    assert not Bottle.objects.exists()


def test_an_undo_waits_for_rows_that_are_being_described():
    """Django deletes 100 rows at a time, the last ones first."""
    import_ = imported(*(f"Morgon Cuvée {number},2020,1" for number in range(101)))
    first, *others = Bottle.objects.order_by("pk").values_list("pk", flat=True)
    with elsewhere() as other:
        with transaction.atomic():
            describe_bottles([first])
            undo = start_undo(other, import_)
            describe_bottles(others)
        assert undo.result() == 0
    assert not Bottle.objects.exists()
