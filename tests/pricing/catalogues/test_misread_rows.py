"""A merchant's first list after an upgrade corrects the rows that an earlier release has misread."""

from contextlib import contextmanager
from unittest.mock import patch

import pytest

from jobs.testing import run_job
from pricing.catalogues.readers.building.unclear_cases import CaseRows
from pricing.catalogues.readers.cells.bottles import BottleColumns
from pricing.catalogues.readers.cells.packs import Bottles
from pricing.catalogues.readers.cells.size_units import ColumnUnits
from pricing.models import AnyOffer, Arrival, Merchant, Wine
from pricing.names import titles
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.catalogues.watched_lists import create_alert, prices_of, send, subjects

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
HEAD = "Wine;Vintage;Pack;Bottle price"
BOTTLE, MAGNUM = "Hollin Barolo;2016;6x75;70", "Hollin Barolo;2016;3x150;150"


@contextmanager
def ignoring_packs():
    """Reads lists like a release that takes no size from the column for the pack."""
    with (
        patch.object(BottleColumns, "_combine_cells", lambda *_: Bottles()),
        patch("pricing.catalogues.rows.row_interpreter.READER_VERSION", 9),
        patch("pricing.catalogues.importing.importer.READER_VERSION", 9),
    ):
        yield


@contextmanager
def guessing():
    """Reads lists like a release that divides the price of each case, and takes each number for centilitres."""
    with (
        patch.object(CaseRows, "check", lambda _, row, *__, **___: row),
        patch.object(ColumnUnits, "find", lambda *_: "cl"),
        patch("pricing.catalogues.rows.row_interpreter.READER_VERSION", 10),
        patch("pricing.catalogues.importing.importer.READER_VERSION", 10),
    ):
        yield


def offers():
    current = AnyOffer.objects.filter(withdrawn_at=None)
    return sorted((offer.wine.size_ml, int(offer.price_usd)) for offer in current)


def test_a_row_without_an_id_moves_to_its_size_and_is_no_arrival():
    rows = (BOTTLE, MAGNUM, "Falk Riesling;2019;1*halves;18")
    with ignoring_packs():
        send("a", *rows, head=HEAD)
    assert offers() == [(750, 18), (750, 70)]
    send("a", *rows, head=HEAD, day=1)
    assert offers() == [(375, 18), (750, 70), (1_500, 150)]
    assert not Arrival.objects.exists()


def test_a_row_that_gets_another_id_is_no_arrival_but_a_new_vintage_is():
    head = f"SKU;{HEAD}"
    with ignoring_packs():
        send("a", f"1;{BOTTLE}", f"1;{MAGNUM}", head=head)
    send("a", f"1;{BOTTLE}", f"1;{MAGNUM}", "1;Hollin Barolo;2017;6x75;65", head=head, day=1)
    assert offers() == [(750, 65), (750, 70), (1_500, 150)]
    assert list(Arrival.objects.values_list("wine__vintage", flat=True)) == [2017]


def test_a_row_that_turns_out_to_be_unclear_loses_its_offer():
    rows = (BOTTLE, "Falk Riesling;2019;1*Dbl;180")
    with ignoring_packs():
        send("a", *rows, head=HEAD)
    send("a", *rows, head=HEAD, day=1)
    assert offers() == [(750, 70)]


@pytest.mark.parametrize("ids", [("", "", "", ""), ("SKU;", "1;", "2;", "3;"), ("SKU;", "1;", "1;", "1;")])
def test_a_divided_price_and_a_guessed_size_end_without_a_refusal_or_an_email(ids):
    lines = (
        "Wine;Size;Price",
        "Falk Riesling 2019;75;18",
        "Hollin Barolo 2016 (OWC 6);75;540",
        "Halmos Tokaji 2017;500;45",
    )
    head, *rows = (source_id + line for source_id, line in zip(ids, lines, strict=True))
    with guessing():
        wines = send("a", *rows, head=head)
    assert offers() == [(750, 18), (750, 90), (5_000, 45)]
    create_alert(wines[540], "80.00")
    create_alert(wines[45], "40.00")

    for day in (1, 2):
        file = taken(Merchant.objects.get(), csv(*rows, head=head), hours=24 * day)
        assert (file.status, file.has_open_questions, offers()) == ("done", True, [(750, 18)])
    assert (subjects(), Arrival.objects.exists()) == ([], False)


def test_an_upgrade_ends_no_offer_of_another_vintage_that_the_list_lacks():
    with guessing():
        send("a", "Halmos Tokaji;2016;75;60", "Halmos Tokaji;2017;500;45", head="Wine;Vintage;Size;Price")
    send(
        "a",
        "Falk Riesling;2019;75;18",
        "Halmos Tokaji;2017;500;45",
        head="Wine;Vintage;Size;Price",
        day=1,
        absent="keep",
    )
    assert offers() == [(750, 18), (750, 60)]


def test_a_row_that_its_merchant_makes_unclear_loses_its_offer():
    send("a", f"1;{BOTTLE}", head=f"SKU;{HEAD}")
    taken(Merchant.objects.get(), csv("1;Hollin Barolo;2016;6xDbl;70", head=f"SKU;{HEAD}"), hours=24)
    assert offers() == []


def test_a_new_size_arrives_although_it_takes_the_id_of_the_row_below_it():
    send("a", MAGNUM, head=HEAD)
    send("a", BOTTLE, MAGNUM, head=HEAD, day=1)
    assert offers() == [(750, 70), (1_500, 150)]
    assert list(Arrival.objects.values_list("wine__size_ml", flat=True)) == [750]


def test_a_year_in_a_remark_does_not_beat_the_heading():
    wines = send("a", "2010;", "Hollin Barolo (Ex Cantina 2023);70", head="Wine;Price")
    assert Wine.objects.get(pk=wines[70]).vintage == 2010


def test_two_releases_that_were_joined_separate():
    head = "SKU;Wine;Vintage;Price"
    early, late = "1;Duval Champagne Brut (2012 Release);NV;720", "1;Duval Champagne Brut (2024 Release);NV;{}"

    def drop_years(title, *, has_vintage, size_ml, is_non_vintage):
        return titles.clean_title(title, has_vintage=has_vintage, size_ml=size_ml)

    with patch("pricing.names.matching.clean_title", drop_years):
        joined = send("a", early, head=head)[720]
        assert send("b", late.format(700), head=head)[700] == joined
    create_alert(joined, "600.00")

    Wine.objects.update(matched_version=0, keys_version=1)
    run_job("match-listings")
    assert send("a", early, head=head, day=1)[720] == joined
    other = send("b", late.format(480), head=head, day=1)[480]
    assert (prices_of(joined), prices_of(other), subjects()) == ([720], [480], [])
    assert not Arrival.objects.exists()
