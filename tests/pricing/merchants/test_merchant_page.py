"""A merchant's page under Shops names what its last list has changed, and the rows without an offer."""

import pytest
from django.utils import timezone

from pricing.catalogues.reports import changes
from pricing.listings import whole_list
from pricing.models import CatalogueFile, Merchant
from pricing.sale_states import EndReason
from tests.helpers.catalogues.importing import csv, received, taken
from tests.helpers.catalogues.uploading import offers, press, publish, sign_in, upload
from tests.helpers.pricing.admin import staff
from tests.helpers.queries import count_queries

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
HEAD = "Wine,Stock,Price incl. VAT (EUR)"
STAYING = ("Aldaro Pauillac 2016,3,80", "Calmot Chablis 2020,3,25", "Solenne Bandol 2017,3,30")
JANUARY = csv(
    *STAYING,
    *("Marten Rioja 2018,3,14", "Hollin Barolo 2019,3,60", "Falk Riesling 2020,3,9", "Essai Morgon 2021,3,15"),
    *("Brevin Soave 2021,3,12", "Dorbe Cornas 2019,3,45"),
    head=HEAD,
)
FEBRUARY = csv(
    *STAYING,
    *("Marten Rioja 2018,3,12", "Hollin Barolo 2019,3,66", "Estre Douro 2019,3,20", "Essai Morgon 2021,0,15"),
    *("Brevin Soave 2021,3,call us", "Dorbe Cornas 2019,3,4500", "Rosso del Colle 2019 MAG,3,40"),
    head=HEAD,
)


@pytest.fixture
def operator(client):
    return sign_in(client, "view_cataloguefile")


@pytest.fixture
def shop():
    return Merchant.objects.create(pk="mch_1", name="Cave Essai", default_size_ml=750)


def test_the_page_names_each_change_and_each_row_without_an_offer(operator):
    publish(upload(operator, JANUARY))
    page = publish(upload(operator, FEBRUARY))
    assert {
        group.heading: [(wine.name, wine.price, wine.was) for wine in group.wines] for group in page.context["changes"]
    } == {
        "Cheaper": [("Marten Rioja 2018", "€12.00", "€14.00")],
        "Dearer": [("Hollin Barolo 2019", "€66.00", "€60.00")],
        "New": [("Estre Douro 2019", "€20.00", "")],
        "Gone": [
            ("Brevin Soave 2021", "€12.00", ""),
            ("Essai Morgon 2021", "€15.00", ""),
            ("Falk Riesling 2020", "€9.00", ""),
        ],
    }
    assert [(row["name"], row["reason"]) for row in page.context["rejected_rows"]] == [
        ("Brevin Soave 2021", "This is not a price.")
    ]
    assert [row["end_reason"] for row in page.context["rejected_rows"]] == [EndReason.ROW_UNREADABLE]
    rows = {row.name: row for row in page.context["without_offer"]}
    assert "size" in rows.pop("Rosso del Colle 2019 MAG").reason
    assert [(name, row.end_reason, row.reason) for name, row in rows.items()] == [
        ("Dorbe Cornas 2019", EndReason.PRICE_HELD, ""),
        ("Falk Riesling 2020", EndReason.MISSING, ""),
        ("Essai Morgon 2021", EndReason.SOLD_OUT, ""),
    ]


def test_rows_whose_offers_an_operator_has_ended_are_not_just_called_sold_out(operator, shop):
    publish(upload(operator, csv(*STAYING, head=HEAD)))
    whole_list.end_all_offers(merchant=shop, now=timezone.now())
    assert operator.get("/shops/merchants/mch_1").text.count(EndReason.ENDED_BY_OPERATOR.explanation) == len(STAYING)


def test_a_row_that_has_become_unclear_is_not_called_sold_out(operator, shop):
    head = "SKU,Wine,Size,Price incl. VAT (EUR)"
    taken(shop, csv("a,Hollin Barolo 2019,75cl,60", head=head))
    for day in (1, 2):
        taken(shop, csv("a,Hollin Barolo 2019,Jeroboam,260", head=head), hours=24 * day)
        [row] = operator.get("/shops/merchants/mch_1").context["without_offer"]
        assert "size" in row.reason


def test_no_page_shows_an_id_that_we_have_made(operator, shop):
    taken(shop, JANUARY)
    file = taken(shop, FEBRUARY, hours=24)
    # The merchant's page names the missing row as gone, and again with its reason.
    for address, count in (("/shops/merchants/mch_1", 2), (f"/admin/pricing/cataloguefile/{file.pk}/change/", 1)):
        text = operator.get(address).text
        assert "row/" not in text
        assert text.count("Falk Riesling 2020") == count


def test_many_changes_are_counted_and_the_first_named(operator, shop, monkeypatch):
    monkeypatch.setattr(changes, "MAX_NAMED", 2)
    taken(shop, JANUARY)
    [group] = operator.get("/shops/merchants/mch_1").context["changes"]
    assert (group.heading, group.total, len(group.wines)) == ("New", 9, 2)


def test_a_list_that_came_in_another_way_is_answered_on_this_page(operator, shop):
    taken(shop, csv("Hollin Barolo 2019,6,60.00", head="Wine,Pack,Price incl. VAT (EUR)"))
    page = operator.get("/shops/merchants/mch_1")
    assert "efused" not in page.text
    publish(press(page, "Answer question"), **{"sheet0-unit": "case"})
    assert offers() == ["10.00 EUR included"]


@pytest.mark.parametrize(("button", "count"), [("Leave them unconfirmed", 3), ("Bring them back", 9)])
def test_the_page_asks_whether_a_short_file_is_a_part(operator, shop, button, count):
    taken(shop, JANUARY)
    taken(shop, csv(*STAYING, head=HEAD), hours=24)
    page = press(operator.get("/shops/merchants/mch_1"), button)
    assert (len(offers()), "Whole list or a part?" in page.text) == (count, False)


def test_an_import_shows_its_progress(operator, shop):
    file = received(shop, JANUARY, send=True)
    CatalogueFile.objects.filter(pk=file.pk).update(status="applying", rows=9_000, cursor=2_000)
    assert "2,000 of 9,000" in operator.get("/shops/merchants/mch_1").text


def test_staff_who_may_only_look_get_no_form(client, shop):
    taken(shop, JANUARY)
    viewer = staff(client, "view_pricesource")
    assert "Upload a list" not in viewer.get("/shops/merchants/mch_1").text
    assert viewer.post("/shops/merchants/mch_1", {"act": "answer"}).status_code == 403


def test_shops_makes_the_same_queries_however_many_merchants_send_lists(operator):
    counts = []
    for number in range(2):
        taken(Merchant.objects.create(pk=f"mch_{number}", name=f"Cave {number}"), JANUARY)
        operator.get("/shops")
        counts.append(count_queries(lambda: operator.get("/shops")))
    assert counts[0] == counts[1]
