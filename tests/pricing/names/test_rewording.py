"""A listing keeps its wine while its shop rewords it. The examples are model-labelled."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from pricing.listings.identifying.identify import Identifier, Item
from pricing.listings.identifying.known_wines import KnownWines
from pricing.listings.identifying.shop_listings import ShopListings
from pricing.models import Merchant
from pricing.names.listed import read_listing
from pricing.names.matching import FoundWine
from pricing.names.rewording import is_still_same_wine
from pricing.names.vocabulary import read_terms
from tests.helpers.cast import NOW
from tests.helpers.pricing.matching import product, wine

WORDS = st.sampled_from([name for name, _ in read_terms()]) | st.sampled_from(["Orvane", "Petit", "Le", "de", "7", "Y"])
NAMES = st.lists(WORDS, min_size=1, max_size=6).map(" ".join)


def stays(before, after, *others, **how):
    return is_still_same_wine(product(after), product(before), wine(before, *others), **how)


@given(NAMES, st.sampled_from(["", " 2019", " NV"]), st.just("") | NAMES, st.just("") | NAMES)
def test_every_name_matches_itself_in_its_shop_under_any_id(name, year, producer, category):
    listed = read_listing(name + year, producer=producer, category=category)
    merchant, known = Merchant(pk="mch_a", name="Shop"), KnownWines()
    identifier = Identifier(merchant, now=NOW, known=known)
    old, new = (identifier.make_product(Item(source_id, listed)) for source_id in "12")
    added = identifier.add_wine(old, FoundWine(), None)
    identifier.note(added, old)
    assert is_still_same_wine(old, old, added)
    added.shop_names.clear()  # the old ID has gone
    assert ShopListings(merchant, known, None).find_by_title(new, list(known.near(new.description))) is added


@pytest.mark.parametrize(
    ("title", "still"),
    [
        ("Ch. Montrose Black Friday 2016 75cl | | | 120", True),
        ("SALE! Montrose, Saint-Estèphe 2016 | | | 120", True),
        ("Ch. Montrose 2ème Grand Cru Classé 2016 | | | 120", True),
        ("Ch. Montrose 2016 | Château Montrose | Red wine | 120", True),
        ("Ch. Montrose | | | 120", True),
        ("2016 75cl | | | 120", True),
        ("Montroze 2016 | | | 189", True),
        ("Ch. Montrose 2016, our Christmas pick | | | 179", True),
        ("Ch. Montrose Tertio 2016 | | | 40", False),
        ("La Dame de Montrose 2016 | | | 189", False),
        ("Ch. Montrose Blanc 2016 | | | 189", False),
        ("Ch. Talbot 2016 | | | 189", False),
    ],
)
def test_a_reworded_listing_stays_its_wine_unless_it_seems_to_be_another(title, still):
    before = "Ch. Montrose 2016 75cl | | | 189"
    assert is_still_same_wine(product(title), product(before), wine(before)) is still


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("Orvane Monthelie 2019 ||| 60", "Orvane Monthelie 2019 White ||| 45"),
        ("Orvane Monthelie 2019", "Orvane Monthelie 2019 || Vin blanc"),
        ("Orvane Monthelie 2019", "Orvane Monthelie Chardonnay 2019"),
        ("Orvane Sancerre 2019", "Rouge - Orvane Sancerre 2019"),
        ("Orvane Sancerre 2019", "Orvane Sancerre Rosé 2019"),
        ("Orvane Rioja 2019", "Orvane Blanco Rioja DOCa 2019"),
        ("Orvane Talmore 2019", "Orvane Talmore (Weißwein) 2019"),
        ("Orvane Pinot Meunier 2019", "Orvane Pinot Meunier 2019 White"),
        ("Orvane Terres Rouges 2019", "Orvane Terres Rouges 2019 White"),
        ("Château Orvane Pessac-Léognan 2019", "Château Orvane Blanc Pessac-Léognan 2019"),
        ("Orvane Barolo 2019 ||| 60", "Orvane Barolo Rosso 2019 ||| 25"),
        ("Petit Le Mont Sauvignon Blanc 2021", "Petit Le Mont Sauvignon Blanc 2021, Loire"),
        ("Clos de Talmore Orvane 2019 ||| 60", "ORVANE, CLOS DE TALMORÉ 2019 ||| 30"),
        ("Château d'Orvane 2019", "Château d'Orvane 2019 - Pick of the Month"),
    ],
)
def test_words_that_come_or_go_make_no_other_wine(one, other):
    assert stays(one, other)
    assert stays(other, one)


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("Orvane Monthelie Rouge 2019", "Orvane Monthelie 2019 White"),
        ("Orvane Monthelie 2019 || Red wine", "Orvane Monthelie 2019 || White wine"),
        ("Orvane Monthelie 2019 || Red wine", "Orvane Monthelie Blanc 2019 || Red wine"),
        ("Orvane Monthelie 2019 ||| 60", "Orvane Monthelie Blanc 2019 ||| 25"),
        ("Orvane Bourgogne Rouge 2019", "Orvane Bourgogne Chardonnay 2019"),
        ("Orvane Barolo 2019", "Orvane Chardonnay 2019"),
        ("Orvane Sancerre 2019", "Orvane Pinot Noir 2019"),
        ("Orvane Champagne Brut", "Orvane Champagne Brut Rosé"),
        ("Orvane Pinot Noir 2019", "Orvane Pinot Noir Rosé 2019"),
        ("Orvane Zinfandel 2019", "Orvane White Zinfandel 2019"),
        ("Orvane Port", "Orvane White Port"),
        ("Orvane Volnay Talmore 2019", "Orvane Volnay Brovane 2019 Red"),
        ("Orvane Volnay 2019 ||| 60", "Orvane Volnay Clos des Chênes 2019 ||| 70"),
        ("Orvane Rioja 2019", "Orvane Rioja Reserva Tinto 2019"),
        ("Barolo 2019 | Orvane", "Barolo 2019 | Talmore"),
    ],
)
def test_a_product_that_becomes_another_wine_moves(one, other):
    assert not stays(one, other)
    assert not stays(other, one)


def test_a_colour_that_another_listing_or_an_operator_has_stated_is_no_guess():
    plain, white = "Orvane Monthelie 2019", "Orvane Monthelie Blanc 2019"
    assert not stays(plain, white, "Orvane Monthelie Rouge 2019")
    assert not stays(plain, white, fixed_colour="red")


@pytest.mark.parametrize("title", ["Orvane 2019 Ronchi MG.", "Orvane Ronchi Mg. 2019", "Orvane Ronchi MGM. (2019)"])
def test_an_abbreviated_magnum_may_have_a_full_stop(title):
    described = product(title).description
    assert (described.size_ml, described.clean_title) == (1500, "Orvane Ronchi")


@pytest.mark.parametrize("title", ["MG. Orvane Ronchi 2019", "Domaine MG. Orvane 2019"])
def test_initials_are_no_magnum(title):
    assert product(title).description.size_ml == 750
