"""The upgrade parts the estates that 0.14.0 has joined by a word of their appellation, and emails no false price."""

import pytest
from django.contrib.admin.models import CHANGE, LogEntry
from django.utils import timezone

from jobs.testing import run_job
from pricing.corrections import families as family_corrections
from pricing.corrections import services
from pricing.models import Correction, Listing, Wine, WineAlias
from pricing.names.listed import MatchedBy
from tests.helpers import cast
from tests.helpers.catalogues.price_lists import send
from tests.helpers.cellars.links import state, typed
from tests.helpers.families.earlier_matches import matched_earlier, offers
from tests.helpers.families.shops import ask, families, sell, subjects, wine_of
from winecellar.cellars.models import Bottle

pytestmark = [pytest.mark.slow, pytest.mark.django_db]
ALDARO = "Château Aldaro Saint-Émilion Grand Cru {}".format
GRAND_ALDARO = "Château Grand Aldaro Saint-Émilion Grand Cru {}".format


def upgrade():
    subjects()
    Wine.objects.update(matched_version=0, keys_version=1)
    Bottle.objects.update(matched_version=1)
    run_job("match-listings")
    run_job("match-bottles")
    return subjects()


def join_earlier():
    Wine.objects.update(family_id=wine_of(ALDARO(2016)).family_id)


@pytest.mark.django_db(transaction=True)
def test_one_list_gives_two_wines_also_if_they_share_a_barcode():
    send("a", f"1,{ALDARO(2016)},,,4006381333931,26", f"2,{GRAND_ALDARO(2016)},,,4006381333931,19")
    assert (offers(ALDARO(2016)), offers(GRAND_ALDARO(2016))) == ([(26, "")], [(19, "")])


@pytest.mark.parametrize(
    ("own", "other", "producer"),
    [
        (ALDARO(2016), GRAND_ALDARO(2016), ""),
        ("Château Margaux 2016", "Margaux 2016", "Château Calmot"),
        ("Château Margaux 2016", "Calmot (Ch.) Margaux 2016", "Calmot (Ch.)"),
    ],
)
def test_another_estates_listing_leaves_the_wine_and_its_next_drop_is_no_news(own, other, producer):
    sell("a", {own: 26})
    matched_earlier("b", other, 19, to=own)
    Listing.objects.filter(title=other).update(producer=producer)
    wine_of(own).aliases.filter(title=other).update(producer=producer)
    ask(18, own, any_vintage=True)
    assert upgrade() == []
    assert (offers(own), offers(other)) == ([(26, "")], [(19, "")])

    sell("b", {f"{other} | {producer}": 17})
    assert subjects() == []
    sell("a", {own: 17})
    assert len(subjects()) == 1


def test_another_estates_vintages_leave_the_family_before_a_listing_joins_them():
    sell("a", {ALDARO(2016): 26, ALDARO(2014): 27})
    sell("c", {GRAND_ALDARO(2015): 22})
    matched_earlier("b", GRAND_ALDARO(2016), 21, to=ALDARO(2016))
    join_earlier()
    ask(20, ALDARO(2016), any_vintage=True)
    assert upgrade() == []
    assert families() == [[ALDARO(2014), ALDARO(2016)], [GRAND_ALDARO(2015), GRAND_ALDARO(2016)]]
    sell("c", {GRAND_ALDARO(2015): 15})
    assert subjects() == []


def test_a_vintage_that_took_the_other_estates_name_gets_its_own():
    sell("a", {ALDARO(2016): 26})
    sell("b", {"Château Grand Aldaro 2015": 22})
    Wine.objects.update(name=wine_of(ALDARO(2016)).name, producer=wine_of(ALDARO(2016)).producer)
    join_earlier()
    upgrade()
    assert (wine_of("Château Grand Aldaro 2015").name, len(families())) == ("Château Grand Aldaro", 2)


def test_a_family_stays_together_if_an_operator_has_undone_its_parting():
    sell("a", {ALDARO(2016): 26, GRAND_ALDARO(2015): 22})
    join_earlier()
    upgrade()
    services.undo(correction_id=Correction.objects.get(is_automatic=True).pk, now=timezone.now())
    upgrade()
    assert len(families()) == 1


def test_a_family_that_an_operator_has_joined_stays_together():
    sell("a", {ALDARO(2016): 26, GRAND_ALDARO(2015): 22})
    family_corrections.join(
        wine_id=wine_of(GRAND_ALDARO(2015)).pk, other_id=wine_of(ALDARO(2016)).pk, now=timezone.now()
    )
    upgrade()
    assert len(families()) == 1


@pytest.mark.parametrize(
    ("one", "other"),
    [("Château Aldaro 2016", "Château Aldaro Pauillac 2015"), ("Château Grand Clos 2016", "Chateau Grand Clos 2015")],
)
def test_the_vintages_of_one_wine_stay_together_under_other_spellings(one, other):
    sell("a", {one: 26})
    sell("b", {other: 22})
    Wine.objects.update(family_id=wine_of(one).family_id)
    Wine.objects.filter(pk=wine_of(other).pk).update(name=other.removesuffix(" 2015"))
    upgrade()
    assert len(families()) == 1


def edit_in_admin(wine):
    LogEntry.objects.log_actions(cast.person().pk, Wine.objects.filter(pk=wine.pk), CHANGE)


def share_code(field, code):
    return lambda _: (Wine.objects.update(**{field: code}), WineAlias.objects.update(**{field: code}))


@pytest.mark.parametrize("change", [edit_in_admin, share_code("gtin", "04006381333931"), share_code("lwin", "1000001")])
def test_a_family_stays_together_if_a_person_has_edited_a_member_or_they_share_a_code(change):
    sell("a", {ALDARO(2016): 26, GRAND_ALDARO(2015): 22})
    join_earlier()
    change(wine_of(ALDARO(2016)))
    upgrade()
    assert len(families()) == 1


def test_a_bottle_loses_another_estates_wine_unless_its_owner_chose_that():
    sell("a", {"Château Margaux 2016": 800})
    margaux = wine_of("Château Margaux 2016")
    matched, chosen = (typed("Calmot (Ch.) Margaux", producer="Calmot (Ch.)", owner=name) for name in ("alice", "bob"))
    own = typed("Margaux (Ch.) Margaux", producer="Margaux (Ch.)")
    assert (state(matched), matched.family_id) == ((None, None), None)

    Bottle.objects.filter(pk=matched.pk).update(wine=margaux, linked_by=MatchedBy.NAME)
    Bottle.objects.filter(pk=chosen.pk).update(wine=margaux, linked_by=MatchedBy.PERSON)
    upgrade()
    assert [state(bottle)[0] for bottle in (matched, chosen, own)] == [None, margaux, margaux]


def test_one_of_a_producers_two_names_may_be_that_of_a_place():
    sell("a", {"Bolgheri Merlot 2016 | Bolgheri": 80})
    bottle = typed("Bolgheri (Aldaro) Merlot", producer="Bolgheri (Aldaro)")
    assert state(bottle) == (None, Wine.objects.get())


def test_a_brand_with_a_place_is_parted_from_another_producers_listings_and_bottles():
    brand, other, older = "Oakville Ranch 2014", "Hollin Ranch 2014", "Hollin Ranch 2011"
    sell("a", {brand: 142})
    sell("c", {f"{older} | Hollin Marten": 95})
    same_year, other_year = (typed("Hollin Ranch", producer="Hollin Marten", vintage=year) for year in (2014, 2009))
    assert (state(same_year)[0], len(families())) == (None, 2)

    matched_earlier("b", other, 90, to=brand)
    Listing.objects.filter(title=other).update(producer="Hollin Marten")
    wine_of(brand).aliases.filter(title=other).update(producer="Hollin Marten")
    Wine.objects.update(family_id=wine_of(brand).family_id)
    Bottle.objects.update(family_id=wine_of(brand).family_id)
    Bottle.objects.filter(pk=same_year.pk).update(wine=wine_of(brand), linked_by=MatchedBy.NAME)
    ask(80, brand, any_vintage=True)

    assert upgrade() == []
    assert (offers(brand), offers(other)) == ([(142, "")], [(90, "")])
    assert wine_of(older).family_id == wine_of(other).family_id != wine_of(brand).family_id
    assert (state(same_year)[0], state(other_year)[0]) == (wine_of(other), None)
    assert other_year.family_id == wine_of(other).family_id
