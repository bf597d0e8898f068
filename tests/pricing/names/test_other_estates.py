"""An appellation neither explains a word of an estate's name, nor makes a wine that of the estate of its name."""

import pytest

from pricing.names.likeness import Likeness, compare
from pricing.names.wine_names import read_wine


@pytest.mark.parametrize(
    ("word", "appellation"),
    [
        ("Grand", "Saint-Émilion Grand Cru"),
        ("Grand", "Chablis Grand Cru"),
        ("Haut", "Haut-Médoc"),
        ("Saint", "St-Estèphe"),
        ("Canon", "Canon-Fronsac"),
        ("Valley", "Napa Valley"),
        ("Gran", "Rioja Gran Reserva"),
    ],
)
def test_a_word_inside_an_appellation_or_class_is_no_part_of_the_estates_name(word, appellation):
    shorter = read_wine(f"Château Aldaro {appellation}")
    longer = read_wine(f"Château {word} Aldaro {appellation}")
    assert compare(longer, longer) is Likeness.SAME
    assert compare(shorter, longer) < Likeness.LIKELY
    assert compare(shorter, read_wine(f"Château {word} Aldaro")) < Likeness.LIKELY
    assert compare(shorter, read_wine(appellation, producer=f"Château {word} Aldaro")) < Likeness.LIKELY


@pytest.mark.parametrize("form", ["{} (Ch.)", "{}, Château", "{} Chateau", "{} (Château de)", "{} [Ch. d']", "Ch. {}"])
@pytest.mark.parametrize("title", ["Margaux", "{} Margaux"])
def test_a_margaux_is_its_producers_wine_wherever_the_word_chateau_stands(form, title):
    def read(estate):
        producer = form.format(estate)
        return read_wine(title.format(producer), producer=producer)

    first_growth = read_wine("Château Margaux")
    assert compare(read("Calmot"), first_growth) < Likeness.LIKELY
    assert compare(read("Calmot"), read_wine("Château Calmot")) >= Likeness.LIKELY
    if "{}" in title:
        assert compare(read("Margaux"), first_growth) >= Likeness.LIKELY


def test_a_chateau_between_a_producer_and_a_place_may_belong_to_the_producer():
    assert (
        compare(read_wine("Calmot Château Margaux", producer="Calmot"), read_wine("Château Margaux")) < Likeness.LIKELY
    )


@pytest.mark.parametrize("producer", ["Château", "Calmot Château", "Calmot"])
def test_any_producer_keeps_the_words_of_its_title(producer):
    assert "solenne" in read_wine(f"{producer} Solenne", producer=producer).words


def test_a_name_that_begins_with_a_place_is_not_only_a_place():
    with_owner = read_wine("Hollin Château Margaux Solenne", producer="Hollin")
    assert compare(with_owner, read_wine("Château Margaux Solenne")) is Likeness.LIKELY


def test_an_estate_keeps_its_name_beside_its_owner():
    assert compare(read_wine("Château Margaux", producer="Hollin"), read_wine("Château Margaux")) is Likeness.LIKELY
    assert compare(read_wine("Hollin Solenne", producer="Hollin"), read_wine("Solenne")) is Likeness.LIKELY
