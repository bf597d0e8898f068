"""Stored families are joined when one shop sells them under one title, unless something speaks against it."""

from decimal import Decimal
from uuid import uuid4

import pytest
from django.utils import timezone

from jobs.testing import run_job, run_pending
from pricing.corrections import families as family_corrections
from pricing.corrections import services
from pricing.listings.recording import record_prices
from pricing.models import Correction, LikelyDuplicate, Listing, Wine, WineDocument, WineKey
from pricing.names.listed import ListedPrice, read_listing
from tests.helpers.cellars.cast import cellar
from tests.helpers.families.shops import ask, families, sell, shop, subjects, wine_of
from winecellar.cellars.bottles.services import add_bottles
from winecellar.cellars.models import Bottle

pytestmark = pytest.mark.slow

OLD, YOUNG = "Château Dravelome 1982", "Château Dravelome 2018"


def count_families():
    run_pending("family-joining")
    return len(families())


def sell_far_apart():
    sell("a", {OLD: 270})
    sell("b", {YOUNG: 25})
    assert count_families() == 2


def sell_coded(name, title, **codes):
    price = ListedPrice(title, read_listing(title, category="Wine", **codes), Decimal(50), "USD", timezone.now())
    record_prices(merchant=shop(name), prices=[price], attributes={}, now=timezone.now())


def split_all():
    """Gives each wine a family of its own, with nothing left in the queue."""
    run_pending()
    for wine in Wine.objects.all():
        Wine.objects.filter(pk=wine.pk).update(family_id=uuid4())


def upgrade():
    WineKey.objects.all().delete()
    Wine.objects.update(matched_version=1, keys_version=1)
    run_job("match-listings")


def separate(title, *, from_title):
    family_corrections.separate(wine_ids=[wine_of(title).pk], from_id=wine_of(from_title).pk, now=timezone.now())


@pytest.mark.expensive
def test_a_third_shop_settles_a_doubt_about_prices_and_alerts_bottles_and_search_follow():
    sell_far_apart()
    ask(30, OLD, any_vintage=True)
    details = {"name": "Château Dravelome", "vintage": 2005}
    add_bottles(cellar=cellar(), quantity=1, details=details, wine=None, now=timezone.now())
    assert subjects() == []
    assert Bottle.objects.get().family_id is None  # it fits both

    sell("c", {OLD: 200, YOUNG: 35})
    assert subjects() == [f"{YOUNG} is $25.00 at Shop b, below your $30.00"]
    family_id = wine_of(OLD).family_id
    assert list(WineDocument.objects.values_list("family_id", flat=True)) == [family_id, family_id]
    assert Bottle.objects.get().family_id == family_id
    assert Correction.objects.get().is_automatic


def test_a_shop_settles_a_doubt_about_colour_with_two_lists():
    sell("a", {"Château Urbessan 2018 | | Red wine": 90, "Château Urbessan Blanc 2018 | | White wine": 70})
    sell("b", {"Château Urbessan 2020": 80})
    sell("c", {"Château Urbessan 2018 | | Red wine": 92})
    assert count_families() == 3
    sell("c", {"Château Urbessan 2020 | | Red wine": 85})
    assert count_families() == 2
    assert ["Château Urbessan Blanc 2018"] in families()


def test_a_corrected_category_settles_a_doubt():
    sell("a", {"Château Urbessan 2018 | | Red wine": 90, "Château Urbessan Blanc 2018 | | White wine": 70})
    sell("a", {"Château Urbessan 2020": 80})
    assert count_families() == 3
    sell("a", {"Château Urbessan 2020 | | Red wine": 80})
    assert count_families() == 2


def test_an_upgrade_joins_stored_families_and_sends_one_email():
    sell("a", {"Margaux 2008": 600, "Margaux 2006": 575, "Margaux 1997": 500, "Margaux 1990": 1520})
    split_all()
    ask(580, "Margaux 2008", any_vintage=True)
    assert subjects() == []
    upgrade()
    assert subjects() == ["Margaux 1997 is $500.00, and 1 more wine"]
    assert len(families()) == 1
    upgrade()
    assert (subjects(), Correction.objects.count()) == ([], 3)


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("Barolo Riserva 2016", "Barolo Riserva 2017"),
        ("Chablis 2020", "Chablis 2021"),
        ("Margaux Réserve 2016", "Margaux Réserve 2017"),
        ("Meursault 1er Cru Perrières 2020", "Meursault 1er Cru Perrières 2021"),
        ("Barolo Cannubi 2016 | Rivetto", "Barolo Cannubi 2017 | Gufo"),
        ("Château Grand Clos 2016 | | Red", "Château Grand Clos 2017 | | White"),
        ("Aubertin Champagne Brut 2015", "Aubertin Champagne Brut NV"),
    ],
)
def test_a_shops_other_wines_and_titles_that_name_nobody_stay_apart(one, other):
    sell("a", {one: 50, other: 50})
    assert count_families() == 2


def test_equal_titles_of_two_shops_join_nothing():
    sell("a", {"Château Grand Clos 2016": 50})
    sell("b", {"Château Grand Clos 2017": 50})
    assert count_families() == 2


def test_a_vague_title_does_not_chain_estates_of_two_places():
    sell("a", {"Château Bellerive Pomerol 2016": 50, "Château Bellerive Pauillac 2017": 50})
    sell("b", {"Château Bellerive 2016": 50, "Château Bellerive 2017": 50})
    assert (Wine.objects.count(), count_families()) == (2, 2)


def test_a_title_does_not_chain_namesakes_whose_prices_differ_in_one_vintage():
    sell("a", {"Château Bellerive 2016": 100, "Château Bellerive 2017": 100})
    sell("b", {"Château Bellerive 2016": 9, "Château Bellerive 2018": 9})
    sell("c", {"Château Bellerive 2017": 100, "Château Bellerive 2018": 9})
    assert (Wine.objects.count(), count_families()) == (4, 2)


def test_a_title_does_not_chain_wines_with_other_lwins():
    sell_coded("a", "Château Bellerive 2016", lwin="1012361")
    sell_coded("a", "Château Bellerive 2017", lwin="1012374")
    assert count_families() == 2


def test_a_title_does_not_chain_the_wines_that_only_their_barcodes_tell_apart():
    for title, year, gtin in (("Rivetto Solenne", 2016, "4006381333931"), ("Rivetto Gufo", 2017, "4039121000015")):
        sell_coded("a", f"{title} {year}", gtin=gtin)
        sell_coded("b", f"Rivetto {year}", gtin=gtin)
    assert (Wine.objects.count(), count_families()) == (2, 2)


def test_a_join_that_a_person_has_undone_is_not_repeated():
    sell_far_apart()
    sell("c", {OLD: 200, YOUNG: 35})
    assert count_families() == 1
    services.undo(correction_id=Correction.objects.get().pk, now=timezone.now())
    sell("d", {OLD: 210, YOUNG: 30})
    upgrade()
    assert count_families() == 2


def test_separated_vintages_stay_apart_while_the_others_are_joined():
    titles = [f"Margaux {year}" for year in range(2015, 2019)]
    sell("a", dict.fromkeys(titles, 500))
    separate(titles[0], from_title=titles[2])
    separate(titles[1], from_title=titles[2])
    split_all()
    upgrade()
    assert count_families() == 3
    assert titles[2:] in families()


def test_a_vintage_that_a_person_has_put_back_no_longer_keeps_its_family_apart():
    sell("a", {OLD: 270, "Château Dravelome 1983": 270})
    separate(OLD, from_title="Château Dravelome 1983")
    family_corrections.join(wine_id=wine_of(OLD).pk, other_id=wine_of("Château Dravelome 1983").pk, now=timezone.now())
    sell("b", {YOUNG: 25})
    sell("c", {OLD: 200, YOUNG: 35})
    assert count_families() == 1


def test_a_separation_outlasts_the_merge_of_its_wine():
    sell("a", {OLD: 270, YOUNG: 250})
    sell("b", {"Other Name 1982": 260})
    separate(OLD, from_title=YOUNG)
    services.merge(wine_id=wine_of(OLD).pk, into_id=wine_of("Other Name 1982").pk, now=timezone.now())
    sell("c", {OLD: 270, YOUNG: 250})
    assert (wine_of(OLD), count_families()) == (wine_of("Other Name 1982"), 2)


def test_a_listing_that_a_person_has_moved_to_a_new_wine_does_not_return_to_its_family():
    sell("a", {YOUNG: 25})
    sell("b", {YOUNG: 27, OLD: 30})
    listing = Listing.objects.get(merchant="mch_b", title=YOUNG)
    services.move_listings(listing_ids=[listing.pk], wine_id=listing.wine_id, to_id=None, now=timezone.now())
    assert count_families() == 2


def test_wines_that_a_person_has_marked_as_different_keep_their_families_apart():
    sell_far_apart()
    LikelyDuplicate.objects.create(wine=wine_of(YOUNG), other=wine_of(OLD), dismissed_at=timezone.now())
    sell("c", {OLD: 200, YOUNG: 35})
    assert count_families() == 2
