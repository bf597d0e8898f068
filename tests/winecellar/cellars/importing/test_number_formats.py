"""The words that a workbook's number format adds to a cell cost a collector no bottle and no price."""

from decimal import Decimal

import pytest

from tests.helpers.cast import NOW
from tests.helpers.catalogues.reading import workbook
from tests.helpers.cellars.cast import cellar
from tests.helpers.cellars.exports import read
from tests.helpers.cellars.tables import table
from winecellar.cellars.importing.plan import make_plan
from winecellar.cellars.importing.preview.services import preview_file


@pytest.mark.parametrize(
    ("size", "price", "paid"),
    [
        ("75cl", "24 €/Fl.", Decimal(24)),
        ("75cl", "£ 24 each", Decimal(24)),
        ("75cl", "£ 24 IB", Decimal(24)),
        ("6 x 75cl", "24 € inkl. MwSt.", Decimal(4)),
        ("6 x 75cl", "£ 24 each", None),
        ("6 x 75cl", "24 €/Fl.", None),
        ("75cl", "£ 24 /case", None),
        ("75cl", "£ 24 per glass", None),
    ],
)
def test_a_price_counts_unless_its_words_may_mean_other_bottles(size, price, paid):
    [lot] = table("Wine,Quantity,Size,Price", f"Vietti Barolo 2019,1,{size},{price}").lots
    assert lot.details.paid == paid


@pytest.mark.parametrize("quantity", ["4 本", "4 left"])
def test_a_quantity_may_have_a_word(quantity):
    assert table("Wine,Quantity", f"Vietti Barolo 2019,{quantity}").bottles == 4


@pytest.mark.parametrize(("quantity", "bottles"), [("3 cases", 0), ("3 Magnums", 0), ("6 pack", 6)])
def test_a_number_of_cases_is_no_case_of_so_many_bottles(quantity, bottles):
    assert table("Wine,Quantity,Price", f"Vietti Barolo 2019,{quantity},25").bottles == bottles


@pytest.mark.slow
def test_words_that_cannot_change_a_number_cost_no_bottle_price_or_rating():
    rows = [["Wine", "Quantity", "Price", "Rating"], ["Vietti Barolo 2019", 3, 24, 92], ["Muga Rioja 2019", 1, 9, 17]]
    formats = {"B2": '0" Einh."', "C2": '0.00" €*"', "D2": '"RP "0', "C3": '"from "0', "D3": '0"/20"'}
    lots = read(workbook(rows, formats=formats)).lots
    assert [(lot.quantity, lot.details.paid, lot.details.rating) for lot in lots] == [(3, 24, 92), (1, None, 85)]


@pytest.mark.slow
@pytest.mark.django_db
def test_a_price_may_have_a_local_sign_of_the_cellars_currency():
    own = cellar()
    own.currency = "PEN"
    own.save()
    content = workbook([["Wine", "Quantity", "Price"], ["Vietti Barolo 2019", 1, 120]], formats={"C2": '"S/"0.00'})
    [lot] = make_plan(preview_file(cellar=own, file_name="cellar.xlsx", content=content, now=NOW)).parsed.lots
    assert (lot.details.paid, lot.details.paid_currency) == (120, "PEN")


@pytest.mark.parametrize(
    ("size", "price", "paid"),
    [("75cl", "24 €/75cl", 24), ("150cl", "24 €/75cl", None), ("6 x 75cl", "24 €/75cl", None), ("", "€ 24 cad.", 24)],
)
def test_a_price_for_a_size_counts_only_for_such_a_bottle(size, price, paid):
    parsed = table("Wine,Quantity,Size,Price", f"Vietti Barolo 2019,1,{size},{price}")
    assert (parsed.lots[0].details.paid, bool(parsed.left_out)) == (paid, paid is None)


@pytest.mark.parametrize("header", ["Price paid (each)", "Per bottle", "Total"])
def test_prices_with_known_words_are_found_under_any_name(header):
    [lot] = table(f"Wine,Quantity,{header}", "Vietti Barolo 2019,1,24 € inkl. MwSt.").lots
    assert lot.details.paid == 24


def test_a_total_with_known_words_is_still_told_from_the_price_of_a_bottle():
    parsed = table("Wine,Quantity,Cost,Unit", "Vietti Barolo 2019,3,£72 IB,£24 IB", "Muga Rioja 2019,2,£18 IB,£9 IB")
    assert [lot.details.paid for lot in parsed.lots] == [24, 9]


@pytest.mark.parametrize("header", ["Price paid (each)", "Per bottle", "Total", "Value today"])
def test_we_say_why_we_left_out_a_column_of_prices(header):
    parsed = table(f"Wine,Quantity,{header}", "Vietti Barolo 2019,1,from 24 €")
    assert f"We didn’t use “{header}”, because we can’t read “from 24 €” as a price." in parsed.questions


@pytest.mark.parametrize(("header", "cell"), [("Purchase notes", "a gift"), ("Remarks 2", "from 24 €")])
def test_we_say_nothing_of_other_columns(header, cell):
    parsed = table(f"Wine,Quantity,{header}", f"Vietti Barolo 2019,1,{cell}")
    assert not any("as a price" in question for question in parsed.questions)


@pytest.mark.slow
@pytest.mark.parametrize(("code", "lots"), [('0" x 75cl"', [(3, 24)]), ('0" x 150cl"', [])])
def test_a_number_format_turns_no_quantity_into_a_case(code, lots):
    rows = [["Wine", "Quantity", "Price"], ["Vietti Barolo 2019", 3, 24]]
    parsed = read(workbook(rows, formats={"B2": code, "C2": '"nur "0'}))
    assert [(lot.quantity, lot.details.paid) for lot in parsed.lots] == lots


@pytest.mark.parametrize(("size", "lots"), [("150cl", [(3, 1500, 50)]), ("75cl", []), ("6 x 150cl", [])])
def test_a_quantity_of_magnums_counts_in_the_row_of_a_magnum(size, lots):
    parsed = table("Wine,Size,Quantity,Price", f"Vietti Barolo 2019,{size},3 Magnums,50")
    assert [(lot.quantity, lot.details.size_ml, lot.details.paid) for lot in parsed.lots] == lots
