"""We ask nothing about photos, scores and fill levels, nor about a name that we know in both its languages."""

import pytest

from tests.helpers.catalogues.small_lists import lines, read, read_questions


def with_two_lots(name, first, second):
    return lines(f"Wine;Price;{name} | Hollin Barolo 2016;70;{first} | Hollin Barolo 2016;79;{second}")


@pytest.mark.parametrize(
    ("name", "first", "second"),
    [
        ("Foto", "front.jpg", "back.jpg"),
        ("Pictures", "Click here", "See more"),
        ("Stock photo", "yes", "no"),
        ("Available photos", "yes", "no"),
        ("RP", "95", "0"),
        ("WA", "65", "68"),
        ("Bewertung", "92", "0"),
        ("Niveau", "Parfait", "Bas goulot"),
        ("Ullage", "3", "0"),
    ],
)
def test_a_column_that_describes_a_bottle_raises_no_question_and_ends_no_offer(name, first, second):
    taken = read(with_two_lots(name, first, second))
    assert (taken.questions, [row.availability for row in taken.raw]) == ([], ["", ""])


@pytest.mark.parametrize(("first", "second"), [("Cannubi", "Bussia"), ("3", "0"), ("65", "68")])
def test_the_same_cells_under_an_unknown_name_raise_one(first, second):
    assert len(read_questions(with_two_lots("Extra", first, second))) == 1


@pytest.mark.parametrize(("header", "producer"), [("Producteur/Producer", "Hollin"), ("Producteur/Region", "")])
def test_a_name_in_two_languages_counts_if_both_mean_the_same(header, producer):
    data = lines(f"Vin / Wine;{header};Prix / Price | Barolo Cannubi 2016;Hollin;70 | Rioja Viña Sola 2018;Marten;14")
    assert (read_questions(data), read(data).raw[0].producer) == ([], producer)
