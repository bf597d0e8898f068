"""Operators join and separate vintages and merge near names. Alerts for any vintage follow."""

import pytest
from django.utils import timezone

from alerts.models import Alert
from jobs.admin.base import change_url
from pricing.corrections import services
from pricing.corrections.families import join
from pricing.models import Correction, Listing, Wine
from tests.helpers import cast
from tests.helpers.families.shops import ask, families, operator, sell, signed_in, subjects, wine_of, words

pytestmark = pytest.mark.slow

MINE, OTHER = "Château d'Orvanne 2016", "Orvanne Grand Vin Sauternes Lur 2011"


def change_family(title, **form):
    return operator().post(f"/admin/pricing/correction/family/{wine_of(title).pk}/", form, follow=True)


def undo():
    services.undo(correction_id=Correction.objects.latest("pk").pk, now=timezone.now())


@pytest.mark.expensive
def test_an_alert_covers_and_names_another_shops_vintage():
    sell("a", {MINE: 468})
    alert = ask(450, MINE, any_vintage=True)
    assert "We know no other vintage" in words(f"/alerts/{alert.pk}", signed_in(cast.person()))
    sell("b", {"Orvanne 2011": 344, "Orvanne 2011 Half": 170})
    assert subjects() == ["Château d'Orvanne 2011 is $344.00 at Shop b, below your $450.00"]
    assert "Covers 2016, 2011, and vintages that" in words(f"/alerts/{alert.pk}", signed_in(cast.person()))


def test_a_vintage_that_joins_at_my_price_sends_one_email_and_an_undo_arms_the_alert():
    sell("a", {MINE: 468})
    sell("b", {OTHER: 344})
    ask(450, MINE, any_vintage=True)
    assert subjects() == []
    assert (
        f'name="join" value="{wine_of(OTHER).pk}"'
        in operator().get(f"/admin/pricing/correction/family/{wine_of(MINE).pk}/", {"q": "orvanne"}).text
    )
    assert "Joined the vintages" in change_family(MINE, join=wine_of(OTHER).pk).text
    assert subjects() == [f"{wine_of(OTHER)} is $344.00 at Shop b, below your $450.00"]
    undo()
    assert (subjects(), len(families())) == ([], 2)
    sell("a", {MINE: 440})  # the wrong email does not keep this one back
    assert subjects() == [f"{MINE} is $440.00 at Shop a, below your $450.00"]


def test_later_imports_keep_a_join_and_bring_new_vintages_of_both_names():
    sell("a", {MINE: 468})
    sell("b", {OTHER: 344})
    change_family(MINE, join=wine_of(OTHER).pk)
    sell("a", {MINE: 460, MINE.replace("2016", "2017"): 400})
    sell("b", {OTHER: 340, OTHER.replace("2011", "2012"): 300})
    assert len(families()) == 1


@pytest.mark.expensive
def test_later_imports_keep_a_separation():
    sell("a", {MINE: 468})
    sell("b", {"Orvanne 2011": 344})
    alert = ask(450, MINE, any_vintage=True)
    assert len(subjects()) == 1
    assert "Separated" in change_family(MINE, member=wine_of("Orvanne 2011").pk).text
    sell("b", {"Orvanne 2011": 300, "Orvanne 2012": 310})
    assert families() == [[MINE], ["Orvanne 2011", "Orvanne 2012"]]
    assert subjects() == []
    assert Alert.objects.get(pk=alert.pk).state == Alert.State.ARMED


@pytest.mark.expensive
def test_a_choice_that_changes_nothing_is_refused():
    sell("a", {MINE: 468, "Château d'Orvanne 2011": 344})
    both = [listing.wine_id for listing in Listing.objects.all()]
    for form in ({}, {"member": both}, {"member": "wn_unknown"}):
        assert "but not all" in change_family(MINE, **form).text
    assert "one wine already" in change_family(MINE, join=both[1]).text
    assert "no wine with this ID" in change_family(MINE, join="wn_unknown").text
    assert not Correction.objects.exists()
    path = f"/admin/pricing/correction/family/{both[0]}/"
    assert signed_in(cast.person()).post(path, {"member": both[1]}).status_code == 302
    assert len(families()) == 1


@pytest.mark.expensive
def test_a_wine_that_is_renamed_joins_the_vintages_of_its_new_name():
    sell("a", {MINE: 468})
    sell("b", {OTHER: 344})
    ask(450, MINE, any_vintage=True)
    assert subjects() == []
    form = {"name": "Château d'Orvanne", "vintage": 2011, "size_ml": 750}
    assert operator().post(change_url(Wine, wine_of(OTHER).pk), form).status_code == 302
    assert subjects() == ["Château d'Orvanne 2011 is $344.00 at Shop b, below your $450.00"]


def test_a_near_name_is_listed_with_its_price_and_sends_nothing_until_it_is_merged():
    own, near = "Gufo Sonnenberg Riesling 2020", "Gufo Kallstadt Sonnenberg Riesling 2020"
    sell("a", {own: 30})
    sell("b", {near: 24})
    ask(25, own)
    assert subjects() == []
    page = words(f"/wines/{wine_of(own).pk}")
    assert f"{near} “{near}” Shop b $24.00" in page.partition("Similar wines")[2]
    assert "Merge" not in page
    assert own in words(f"/wines/{wine_of(near).pk}").partition("Similar wines")[2]
    assert "Merge as the same wine" in words(f"/wines/{wine_of(own).pk}", operator())
    operator().post(f"/admin/pricing/correction/merge/{wine_of(own).pk}/", {"absorb": wine_of(near).pk})
    assert subjects() == [f"{own} is $24.00 at Shop b, below your $25.00"]
    assert "Similar wines" not in words(f"/wines/{wine_of(own).pk}")


@pytest.mark.parametrize("is_joined_to_target", [True, False])
def test_undoing_a_merge_undoes_the_automatic_join_of_the_two_families(is_joined_to_target):
    older, other = "Château d'Orvanne 2011", "Château Gloria 2016"
    sell("a", {MINE: 468, older: 344})
    sell("b", {other: 400})
    before, now = families(), timezone.now()
    merge = services.merge(wine_id=wine_of(MINE).pk, into_id=wine_of(other).pk, now=now)
    moving, staying = (older, other) if is_joined_to_target else (other, older)
    join(wine_id=wine_of(moving).pk, other_id=wine_of(staying).pk, now=now)
    Correction.objects.filter(kind=Correction.Kind.JOIN).update(is_automatic=True)
    services.undo(correction_id=merge.pk, now=now)
    assert families() == before
