"""A column never overrules the unit of a number, and a cell with a count and a size is read whole."""

import pytest

from pricing.catalogues.readers.building.listing_details import read_details
from tests.helpers.catalogues.columns import table
from tests.helpers.catalogues.reading import take

HELD = None


def read(header, *rows, **settings):
    """Returns the count and the size of each row, and the questions. Each row has a wine and a price around it."""
    lines = [f"Hollin Barolo {2000 + number};{row};{100 + number}" for number, row in enumerate(rows)]
    taken = take(table(f"Wine;{header}", *lines), **settings)
    assert (taken.fault, taken.rejected) == (None, [])
    return [packing_of(row) for row in taken.raw], taken.questions


def packing_of(row):
    details = read_details(row)
    if details.unclear:
        return HELD
    return (details.packing.pack, details.packing.size_ml) if details.packing else (1, 750)


@pytest.mark.parametrize(
    ("cells", "sizes"),
    [
        (("75", "37.5", "300", "600"), [750, 375, 3_000, 6_000]),
        (("750", "500", "1500", "3000", "300"), [750, 500, 1_500, 3_000, 300]),
        (("0,75", "0.375", "1,5", "3", "6"), [750, 375, 1_500, 3_000, 6_000]),
        (("750", "1.5", "3"), [750, 1_500, 3_000]),
        (("75cl", "150", "300"), [750, 1_500, 3_000]),
        (("1500", "500"), [1_500, 500]),
        # The usual unit and the column's give two bottles.
        (("75", "150", "500", "1500"), [750, 1_500, HELD, HELD]),
        (("75cl", "500"), [750, HELD]),
        (("75cl",) * 10 + ("375", "500"), [750] * 10 + [375, HELD]),
        (("750", "50"), [750, HELD]),
        (("0.75", "25"), [750, HELD]),
        (("75", "20", "5"), [750, 200, HELD]),
        # The column has two units.
        (("1.5L",) * 20 + ("75", "750", "500"), [1_500] * 20 + [750, 750, 500]),
        (("75", "750", "75", "375", "500", "1500", "300"), [750, 750, 750, 375, 500, 1_500, HELD]),
        (("75",) * 4 + ("750",) * 6 + ("300",), [750] * 10 + [HELD]),
        (("1.5L",) * 9 + ("75", "75", "500"), [1_500] * 9 + [750, 750, HELD]),
        (("750ml", "70", "1500", "500"), [750, 700, 1_500, 500]),
        (("75cl", "375ml", "50", "500"), [750, 375, 500, 500]),
        # No unit makes the number a bottle, or only that of a stray cell or of cells that state theirs.
        (("75", "6"), [750, HELD]),
        (("75", "75", "1.5", "6"), [750, 750, 1_500, HELD]),
        (("75cl", "150cl", "375", "300"), [750, 1_500, 375, HELD]),
        (("750ml", "750ml", "75", "300"), [750, 750, 750, HELD]),
        (("75cl", "1.5L", "75", "5"), [750, 1_500, 750, HELD]),
    ],
)
def test_a_number_counts_if_its_usual_unit_and_its_column_give_one_bottle(cells, sizes):
    packings, questions = read("Size;Price", *cells)
    assert ([packing and packing[1] for packing in packings], questions) == (sizes, [])


def test_a_column_of_numbers_that_no_unit_makes_a_bottle_waits_and_is_asked_about():
    packings, [question] = read("Size;Price", "3", "6", "12")
    assert (packings, question.startswith("Should “Size” be used as")) == ([HELD] * 3, True)


@pytest.mark.parametrize("form", ["{}{}.", "{} {} bottle", "Bottle ({}{})", "1 x {}{} OWC"])
def test_a_written_unit_counts_however_its_cell_is_worded(form):
    assert read("Size;Bottle price", form.format(75, "cl"), "375", "300")[0] == [(1, 750), (1, 375), HELD]
    assert read("Size;Bottle price", form.format(750, "ml"), "75", "1500")[0] == [(1, 750), (1, 750), (1, 1_500)]


@pytest.mark.parametrize(
    ("usual", "lines", "expected"),
    [
        ("75", ["Kurano Sake 300ml;300;;12"], HELD),
        ("75", ["Kurano Sake 30cl;1/300;;12"], HELD),
        ("75", ["Kurano Sake;300;ml;12"], HELD),
        ("750", ["Hollin Barolo 2019 Double Magnum;300;;420"], HELD),
        ("750", ["Double Magnums;;;", "Hollin Barolo 2019;300;;420"], HELD),
        ("75", ["Hollin Barolo 2019 Double Magnum;300;cl;420"], (1, 3_000)),
        ("75", ["Magnums;;;", "Hollin Barolo 2019;300;;420"], (1, 3_000)),
        ("75", ["Hollin Barolo 2019 Jeroboam;500cl;;420"], (1, 5_000)),
    ],
)
def test_a_column_gives_no_number_a_unit_if_its_row_names_another(usual, lines, expected):
    taken = take(table("Wine;Size;Unit;Bottle price", f"Marten Rioja 2019;{usual};;14", *lines))
    assert [packing_of(row) for row in taken.raw] == [(1, 750), expected]


def test_the_unit_in_the_name_of_a_column_leaves_no_doubt():
    assert read("Size (cl);Price", "75", "500", "1500")[0] == [(1, 750), (1, 5_000), (1, 15_000)]


def test_the_next_column_may_have_the_unit_of_each_size():
    packings, _ = read("Size;Unit;Price", "75;cl", "500;ml", "1,5;Ltr", "300;cl.")
    assert packings == [(1, 750), (1, 500), (1, 1_500), (1, 3_000)]
    assert read("Size;Unit;Price", "75;", "500;ml", "500;")[0] == [(1, 750), HELD, HELD]
    assert read("Size;Unit;Price", "0.75;", "20;cl")[0] == [(1, 750), HELD]
    assert read("Size;Unit;Price", "75;cl", "500;ml", "125;ml")[0] == [(1, 750), (1, 500), HELD]


def test_one_unit_alone_in_the_next_column_gives_no_number_another_size():
    assert read("Size;Grundpreiseinheit;Price", "75;Liter", "20;Liter")[0] == [(1, 750), (1, 200)]
    assert read("Size;Limited;Price", "750;L", "375;")[0] == [(1, 750), (1, 375)]
    assert read("Size;Origin;Price", "750;CL", "1500;CL")[0] == [(1, 750), (1, 1_500)]
    assert read("Size (ml);Origin;Price", "1500;CL")[0] == [(1, 1_500)]
    assert read("Size;Unit;Price", "75;cl", "75;cl", "750;cl", "1500;cl")[0] == [(1, 750)] * 3 + [HELD]


@pytest.mark.parametrize(
    ("cells", "counts"),
    [(("6/cs", "12/case"), [6, 12]), (("1x6", "1x1", "1x12"), [6, 1, 12]), (("6x", "12 x", "1x"), [6, 12, 1])],
)
def test_a_column_of_packs_may_have_only_counts(cells, counts):
    assert read("Pack;Bottle price", *cells)[0] == [(1, 750)] * len(cells)
    assert read("Pack;Case price", *cells)[0] == [(count, 750) for count in counts]


def test_a_plain_price_is_not_divided_by_a_terse_count_before_the_answer():
    packings, questions = read("Size;Pack;Price", "75cl;1x6")
    assert (packings, bool(questions)) == ([HELD], True)


@pytest.mark.parametrize(
    "name",
    ["Price this year", "Price of the day", "Unit price this year", "Verkaufspreis dieses Jahr", "Prezzo raccomandato"],
)
def test_a_price_whose_name_ends_like_a_date_is_the_price(name):
    assert [row.price for row in take(table(f"Wine;{name}", "Hollin Barolo 2019;40")).raw] == ["40"]


@pytest.mark.parametrize(("count", "stray_count"), [(2, 1), (40, 3)])
@pytest.mark.parametrize(
    ("usual", "stray", "number", "expected"),
    [
        ("75", "375", "150", (1, 1_500)),
        ("75", "1.5", "600", (1, 6_000)),
        ("750", "75", "1500", (1, 1_500)),
        ("0.75", "375", "500", (1, 500)),
        ("75", "750", "1500", HELD),
    ],
)
def test_a_stray_unit_changes_no_other_row(usual, stray, number, expected, count, stray_count):
    without, _ = read("Size;Price", *[usual] * count, number)
    with_strays, _ = read("Size;Price", *[usual] * count, *[stray] * stray_count, number)
    assert without[-1] == with_strays[-1] == expected


@pytest.mark.parametrize("count", [2, 40])
@pytest.mark.parametrize(
    ("usual", "stray", "number"),
    [("75", "720", "300"), ("75", "720ml", "300"), ("750", "75", "600"), ("750", "1.5", "18"), ("0.75", "75", "500")],
)
def test_a_number_waits_if_a_stray_unit_makes_it_another_bottle(usual, stray, number, count):
    *others, last = read("Size;Price", *[usual] * count, stray, number)[0]
    assert (HELD in others, last) == (False, HELD)


@pytest.mark.parametrize("column", ["Size", "Pack", "Fmt"])
@pytest.mark.parametrize(
    ("cells", "expected"),
    [
        (("12/750", "6/1500", "24/375"), [(12, 750), (6, 1_500), (24, 375)]),
        (("6x75", "12 x 75 OWC", "1 x 300", "3*Mag"), [(6, 750), (12, 750), (1, 3_000), (3, 1_500)]),
        (("6 x 0,75", "3 x 1,5", "1 x 6"), [(6, 750), (3, 1_500), (1, 6_000)]),
        (("1*75cl", "6*75cl", "1*Mags", "1*halves", "1*Dbl"), [(1, 750), (6, 750), (1, 1_500), (1, 375), HELD]),
    ],
)
def test_a_cell_with_count_and_size_is_read_whole(column, cells, expected):
    assert read(f"{column};Case price", *cells) == (expected, [])
    assert read(f"{column};Bottle price", *cells) == ([each and (1, each[1]) for each in expected], [])


@pytest.mark.parametrize(
    ("header", "row", "expected"),
    [
        ("Size;Bottles per case;Case price", "75;12", (12, 750)),
        ("Size;Bottles per case;Case price", "75cl OWC;6", (6, 750)),
        ("Size;Bottles per case;Case price", "1 x 75cl;6", (6, 750)),
        ("Size;Pack;Case price", "75cl;2x6", (12, 750)),
        ("Size;Pack;Case price", "6 x 75cl;OWC", (6, 750)),
        ("Size;Pack;Case price", "150cl;3x150", (3, 1_500)),
        ("Size;Pack;Bottle price", "150cl;loose", (1, 1_500)),
        ("Pack;Bottle price", "loose", (1, 750)),
        ("Pack;Bottle price", "1x6", (1, 750)),
        ("Pack;Bottle price", "Magnum OWC", (1, 1_500)),
        ("Size;Bottle price", "1/2", (1, 375)),
        ("Sold as;Price", "3x150", (3, 1_500)),
        ("Size;Price per case of 12", "1x150cl", (1, 1_500)),
        ("Pack;Sold as;Price", "6x150;Each", (1, 1_500)),
        # Two cells disagree, or a part of one is unreadable.
        ("Size;Pack;Bottle price", "75cl;3x150cl", HELD),
        ("Size;Pack;Case price", "6x75cl;12", HELD),
        ("Size;Pack;Case price", "6x75;12", HELD),
        ("Size;Pack;Case price", "75cl;6 x Dbl", HELD),
        ("Size;Pack;Case price", "75cl;loose", HELD),
        ("Size;Pack;Case price", "75cl;0", HELD),
        ("Size;Case price", "1/2", HELD),
        ("Size;Bottle price", "6x75 damaged", HELD),
        ("Size (l);Bottle price", "3/4", HELD),
    ],
)
def test_the_cells_of_a_row_give_one_count_and_one_size_or_no_offer(header, row, expected):
    assert read(header, row) == ([expected], [])


@pytest.mark.parametrize(("column", "sold_as"), [("Size", "Each"), ("Size", "Ask"), ("Pack", "Ask"), ("Pack", "")])
def test_a_terse_case_divides_no_price_whose_row_does_not_say_case(column, sold_as):
    packings, _ = read(f"{column};Sold as;Price", *["12/750;Case"] * 5, f"12/750;{sold_as}")
    assert packings[-2:] == [(12, 750), HELD]


@pytest.mark.parametrize(
    ("ending", "expected"),
    [("6x75", (6, 750)), ("(6/1500)", (6, 1_500)), ("24/37,5", (24, 375)), ("1x300", HELD), ("6 x 75 cl", (6, 750))],
)
def test_a_name_may_have_count_and_size(ending, expected):
    [row] = take(table("Wine;Case price", f"Hollin Barolo 2019 {ending};600")).raw
    assert packing_of(row) == expected


def test_a_name_is_not_held_if_it_names_one_bottle_or_its_size_cell_says_what_is_sold():
    data = table("Wine;Size;Price", "Hollin Barolo 2015 1x150;;130", "Hollin Barolo 2016 6x75;6 x 75cl;360")
    assert [packing_of(row) for row in take(data).raw] == [(1, 1_500), (6, 750)]


def test_other_numbers_with_a_slash_are_no_sizes():
    taken = take(table("Wine;Jancis;Price", "Hollin Barolo 2019 No. 12/500;17/20;70", "Falk Riesling 2020;18/20;30"))
    assert ([packing_of(row) for row in taken.raw], taken.questions) == ([(1, 750)] * 2, [])


@pytest.mark.parametrize("column", ["Size", "Pack"])
def test_a_plain_price_beside_a_terse_case_is_asked_about_once_and_divides_nothing_until_then(column):
    cells = ["1/750"] * 10 + ["12/750"]
    packings, [question] = read(f"{column};Price", *cells)
    assert packings[-2:] == [(1, 750), HELD]
    assert "in a row with “12/750”" in question

    for kind, expected in [("price", (12, 750)), ("bottle_price", (1, 750))]:
        packings, questions = read(f"{column};Price", *cells, chosen_columns={"": {"price": kind}})
        assert (packings[-1], questions) == (expected, [])


@pytest.mark.parametrize(("cell", "questions"), [("12/750ml", 1), ("12 x 0,75", 1), ("12 x 75cl", 0), ("1/750", 0)])
def test_only_a_count_times_a_size_with_its_unit_says_what_a_plain_price_is_for(cell, questions):
    assert len(read("Size;Price", cell)[1]) == questions


@pytest.mark.parametrize(
    ("header", "row", "source_id"),
    [
        ("Size;Bottle price", "12/750", "row/a9eb68de00a622ab312274f0"),
        ("Size;Bottle price", "6 x 75cl", "row/e733927b694582d5199d6d30"),
        ("Size;Case price", "12/750", "row/ced15f9e643cf43793fa799f"),
        ("Size (cl);Pack;Case price", "75;6", "row/aff86ac4482ee624485db5f5"),
        ("Pack;Bottle price", "1*Mag", "row/e3ee49c567e670ba11bc805a"),
        ("Pack;Case price", "12 x 75", "row/3110c8a3939dfd64769988c3"),
        ("Pack;Case price", "6x150cl", "row/d4ee382d8ddb3df275a216b6"),
        ("Pack;Case price", "6", "row/5cbddcadc8d4800bf38fa288"),
    ],
)
def test_a_row_has_the_id_under_which_its_listing_is_stored(header, row, source_id):
    [row] = take(table(f"Wine;{header}", f"Hollin Barolo 2019;{row};600")).raw
    assert row.source_id == source_id
