"""Operators correct wines from their pages, and users report wrong prices."""

import json

import pytest
from django.contrib.admin.models import LogEntry
from django.db import connection
from django.test import Client
from django.test.utils import CaptureQueriesContext
from django.urls import reverse
from django.utils import timezone

from pricing.listings.identifying import wines
from pricing.models import Correction, LikelyDuplicate, Listing, Wine, WrongWineReport
from tests.helpers import cast
from tests.helpers.corrections.clients import signed_in
from tests.helpers.corrections.shops import A, B, history, merge, move, offers, sell, work
from tests.helpers.pages.html import Page, unindent
from winecellar.accounts.personal_data import erase_account, export

DUPLICATES = "/admin/pricing/likelyduplicate/"
MERGE, MOVE = (f"/admin/pricing/correction/{action}/{A}/" for action in ("merge", "move"))
REPORT = f"/wines/{A}/report/mch_x"


@pytest.fixture
def operator():
    return signed_in("charlie", "add_correction")


def text(response):
    assert response.status_code == 200
    return unindent(response.text)


@pytest.mark.slow
def test_an_operator_merges_from_the_wines_page_and_undoes_it_there(operator):
    cast.wine("magnum", size_ml=1500)
    sell("x", A, 180)
    sell("y", B, 190)
    sell("y", "wn_magnum", None)
    work()
    assert MERGE in text(operator.get(f"/wines/{A}"))
    choices = text(operator.get(MERGE))
    assert f'name="into" value="{B}"' in choices
    assert "/wines/wn_magnum" not in choices + text(operator.get(MERGE, {"q": "wn_magnum"}))
    page = operator.post(MERGE, {"into": B}, follow=True)
    assert (page.redirect_chain[-1][0], offers(B)) == (f"/wines/{B}", {"x": 180, "y": 190})
    assert Page(text(page)).faults == []
    undo = reverse("admin:pricing_correction_undo", args=[Correction.objects.get().pk])
    assert undo in text(page)
    assert "Undone: Merged" in text(operator.post(undo, follow=True))
    assert (offers(A), LogEntry.objects.count()) == ({"x": 180}, 2)


@pytest.mark.slow
def test_the_other_wine_is_found_by_its_address_and_merged_into_this_one(operator):
    assert f'name="absorb" value="{B}"' in text(operator.get(MERGE, {"q": f"https://site.example/wines/{B}?range=1y"}))
    operator.post(MERGE, {"absorb": B})
    assert Wine.objects.get(pk=B).merged_into_id == A


@pytest.mark.expensive
@pytest.mark.parametrize("choice", [{"to": B}, {"new": "1"}])
def test_an_operator_moves_a_listing_out(operator, choice):
    sell("x", A, 35)
    assert f'href="{MOVE}"' in text(operator.get(f"/wines/{A}"))
    assert f'name="to" value="{B}"' in text(operator.get(MOVE, {"shop": "mch_x", "q": B}))
    listing = Listing.objects.get()
    assert "Moved “" in text(operator.post(MOVE, {"listing": listing.pk, **choice}, follow=True))
    assert (offers(A), offers(Correction.objects.get().target_id)) == ({}, {"x": 35})
    assert "Select at least one" in text(operator.post(MOVE, {"listing": listing.pk, **choice}))
    assert Correction.objects.count() == 1


@pytest.mark.expensive
def test_several_listings_move_to_one_new_wine_in_one_correction(operator):
    sell("y", A, 300)
    for name, listing in (("x", "1"), ("x", "2"), ("z", "1")):
        sell(name, A, 35, listing=listing)
    ids = list(Listing.objects.filter(price=35).values_list("pk", flat=True))
    for wrong in ([], ["x"], [*ids, 10**30]):
        assert "Select at least one" in text(operator.post(MOVE, {"listing": wrong, "new": "1"}))
    assert "Moved 3 listings from" in text(operator.post(MOVE, {"listing": ids, "new": "1"}, follow=True))
    work()
    assert (offers(A), history(A)) == ({"y": 300}, [300])
    assert offers(Correction.objects.get().target_id) == {"x": 35, "z": 35}


@pytest.mark.parametrize("form", [{}, {"into": "wn_none"}, {"into": A}, {"into": "wn_c"}])
def test_a_merge_that_is_refused_says_why(operator, form):
    cast.wine("c", vintage=2015)
    assert 'class="error"' in text(operator.post(MERGE, form))
    assert not Correction.objects.exists()


@pytest.mark.slow
def test_staff_without_the_permission_can_only_look():
    sell("x", A, 35)
    pair = LikelyDuplicate.objects.create(wine_id=A, other_id=B)
    undo = reverse("admin:pricing_correction_undo", args=[move("x").pk])
    viewer = signed_in("bob", "view_likelyduplicate", "view_correction")
    assert MERGE not in text(viewer.get(f"/wines/{A}"))
    for address in (MERGE, MOVE, undo, f"{DUPLICATES}reports/{A}/mch_x/dismiss/"):
        assert viewer.post(address, {"into": B}).status_code == 403
    viewer.post(DUPLICATES, {"action": "merge", "_selected_action": [pair.pk]})
    assert Correction.objects.filter(undone_at=None).count() == 1


@pytest.mark.slow
def test_likely_duplicates_show_shop_and_price_with_the_same_queries_for_any_number(operator):
    def queries():
        with CaptureQueriesContext(connection) as captured:
            page = text(operator.get(DUPLICATES))
        assert "Shop x, <strong>$180.00</strong>: “Ch. Montrose 2016 75cl”" in page
        return len(captured)

    sell("x", A, 180)
    LikelyDuplicate.objects.create(wine_id=A, other_id=B)
    queries()
    few = queries()
    for number in "cde":
        LikelyDuplicate.objects.create(wine=cast.wine(number), other_id=B)
        sell(number, f"wn_{number}", 20)
    assert queries() == few


@pytest.mark.expensive
def test_a_bulk_merge_follows_its_own_merges_and_keeps_the_stated_vintage(operator):
    undated, other_year = cast.wine("c", vintage=None, vintage_unknown=True), cast.wine("d", vintage=2015)
    Wine.objects.filter(pk=undated.pk).update(created_at=cast.NOW)
    pairs = [(B, A), (A, undated.pk), (B, undated.pk), (other_year.pk, A)]
    ids = [LikelyDuplicate.objects.create(wine_id=new, other_id=old).pk for new, old in pairs]
    page = text(operator.post(DUPLICATES, {"action": "merge", "_selected_action": ids}, follow=True))
    assert "Merged 3 pairs." in page
    assert "different vintages" in page
    assert wines.follow_merges([A, B, "wn_c", "wn_d"]) == {B: A, "wn_c": A}
    assert page.count('name="_selected_action"') == 1
    ids = list(Correction.objects.values_list("pk", flat=True))
    operator.post("/admin/pricing/correction/", {"action": "undo", "_selected_action": ids})
    assert wines.follow_merges([A, B, "wn_c"]) == {}


@pytest.mark.slow
def test_too_many_pairs_are_refused_as_a_whole(operator):
    pairs = [LikelyDuplicate.objects.create(wine=cast.wine(str(number)), other_id=B) for number in range(51)]
    form = {"action": "merge", "_selected_action": [pair.pk for pair in pairs]}
    assert "Select at most 50 rows." in text(operator.post(DUPLICATES, form, follow=True))
    assert not Correction.objects.exists()


@pytest.mark.slow
def test_wines_that_are_marked_as_different_leave_the_list(operator):
    pair = LikelyDuplicate.objects.create(wine_id=A, other_id=B)
    page = text(operator.post(DUPLICATES, {"action": "dismiss", "_selected_action": [pair.pk]}, follow=True))
    assert "Marked 1 pair as different wines." in page
    assert 'name="_selected_action"' not in page


@pytest.mark.slow
def test_a_wine_with_a_likely_duplicate_can_be_deleted():
    LikelyDuplicate.objects.create(wine_id=A, other_id=B)
    signed_in("bob", "delete_wine", "view_wine").post("/admin/pricing/wine/wn_5Fa/delete/", {"post": "yes"})
    assert not LikelyDuplicate.objects.exists()


@pytest.mark.slow
def test_a_user_reports_a_price_once_and_the_operators_move_closes_the_report(operator):
    sell("x", A, 35)
    alice = signed_in("alice")
    assert REPORT in text(alice.get(f"/wines/{A}"))
    assert REPORT not in text(Client().get(f"/wines/{A}"))
    assert Client().post(REPORT)["Location"].startswith("/sign-in")
    assert Page(text(alice.get(REPORT))).faults == []
    for client in (alice, alice, signed_in("bob")):
        assert "We’ll check the price at Shop x." in text(client.post(REPORT, follow=True))
    assert "2 reports since" in text(operator.get(DUPLICATES))
    move("x")
    assert "no longer show" in text(alice.post(REPORT, follow=True))
    assert not WrongWineReport.objects.exists()


@pytest.mark.slow
def test_a_report_follows_a_merge_until_it_is_dismissed(operator):
    sell("x", A, 35)
    signed_in("alice").post(REPORT)
    merge()
    dismiss = f"{DUPLICATES}reports/{B}/mch_x/dismiss/"
    assert dismiss in text(operator.get(DUPLICATES))
    assert "Dismissed the report." in text(operator.post(dismiss, follow=True))
    assert "Nothing was dismissed." in text(operator.post(dismiss, follow=True))
    assert (WrongWineReport.objects.count(), offers(B)) == (0, {"x": 35})


@pytest.mark.slow
def test_reports_are_limited():
    sell("x", A, 35)
    alice = signed_in("alice")
    assert [alice.post(REPORT).status_code for _ in range(11)] == [302] * 10 + [429]


@pytest.mark.slow
def test_reports_are_exported_and_erased_with_the_account():
    sell("x", A, 35)
    signed_in("alice").post(REPORT)
    [row] = json.loads("".join(export(person=cast.person("alice"), now=timezone.now())))["wrong wine reports"]
    assert (row["wine"], row["merchant_name"]) == (A, "Shop x")
    erase_account(user=cast.person("alice"))
    assert not WrongWineReport.objects.exists()
