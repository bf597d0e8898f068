"""What a table writes only once applies to the rows below it, unless an empty cell can mean something else."""

import pytest

from pricing.tables.as_above import DittoMarks, EmptyProducer, ProducerAbove, find_empty_producer, is_ditto

AS_ABOVE, NOT_STATED, UNCLEAR = EmptyProducer


@pytest.mark.parametrize("cell", ['"', "''", "〃", "„", '- " -', "-„-", "-//-", "ditto", "Dito", "dto.", "do.", "idem"])
def test_ditto_marks_are_known(cell):
    assert is_ditto(cell)


@pytest.mark.parametrize("cell", ["", "-", "DO", "Do.", "'", '"Y"', "Sameiro"])
def test_other_short_cells_are_no_ditto_marks(cell):
    assert not is_ditto(cell)


def test_a_ditto_mark_repeats_the_cell_above_in_the_given_columns():
    rows = [['"', "Barolo", "1"], ["Vietti", "Barolo", "2"], ['"', "Barbera", '"'], ["idem", '"', "4"]]
    marks = DittoMarks([0, 1])
    for row in rows:
        marks.fill(row)
    assert rows == [
        ["", "Barolo", "1"],
        ["Vietti", "Barolo", "2"],
        ["Vietti", "Barbera", '"'],
        ["Vietti", "Barbera", "4"],
    ]


@pytest.mark.parametrize(
    ("rows", "meaning"),
    [
        ("Leflaive|Meursault, |Bourgogne Blanc, Jadot|Meursault, |2020 Bourgogne Blanc", AS_ABOVE),
        ("Dönnhoff|, |Riesling trocken, |Riesling Hermannshöhle, |Tonschiefer", AS_ABOVE),
        ("Ridge|Monte Bello, |Geyserville, |Three Valleys, Penfolds|Grange", UNCLEAR),
        ("Leflaive|Meursault, |Chianti Classico, |Bourgogne Blanc", UNCLEAR),
        ("|Chablis, Leflaive|Meursault, |Bourgogne Blanc", UNCLEAR),
        ("A|Fleurie, B|Morgon, C|Chinon, D|Bandol, E|Cornas, |Chablis", UNCLEAR),
        ("A|Fleurie, B|Morgon, C|Chinon, D|Bandol, E|Cornas, |Tignanello", NOT_STATED),
        ("Jadot|Meursault, Jadot|Volnay, |Bourgogne Blanc", NOT_STATED),
        ('Jadot|Meursault, "|Volnay, |Bourgogne Blanc', NOT_STATED),
        ("Jadot|Meursault, |Château Talbot, |Pontet-Canet 2016, |Tignanello", NOT_STATED),
        ("Jadot|Meursault, Vietti|Barolo", NOT_STATED),
    ],
)
def test_the_column_shows_what_an_empty_producer_means(rows, meaning):
    assert find_empty_producer(row.split("|") for row in rows.split(", ")) is meaning


def test_a_producer_applies_until_the_next_one_or_a_heading_but_not_to_another_estate():
    above = ProducerAbove()
    assert above.complete("Château Latour", "Grand Vin") == "Château Latour"
    assert above.complete("", "Les Forts de Latour") == "Château Latour"
    assert above.complete("", "Château Talbot") == ""
    for heading, is_in_column, producer in [
        ("Louis Jadot", True, "Louis Jadot"),
        ("White Burgundy", True, ""),
        ("Magnums", True, ""),
        ("Just in", False, ""),
    ]:
        above.add_heading(heading, is_in_column=is_in_column)
        assert above.complete("", "Meursault") == producer
