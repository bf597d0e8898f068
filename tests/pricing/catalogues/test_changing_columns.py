"""A merchant's files are read as before until a person changes the columns, which takes back what was wrong."""

from decimal import Decimal

import pytest
from django.urls import reverse

from alerts import services
from alerts.models import Alert
from pricing.catalogues.reports import report
from pricing.models import (
    IN_CATALOGUE,
    AnyOffer,
    CatalogueFile,
    CatalogueSettings,
    Listing,
    Merchant,
    PriceHistory,
    Wine,
)
from pricing.previews.open_questions import find_open_questions, find_remedy
from tests.helpers import cast
from tests.helpers.catalogues.columns import (
    BRANDS,
    RIGHTS,
    imported_by_older_release,
    open_choice,
    open_questions,
    publish_choice,
)
from tests.helpers.catalogues.importing import at, counts, csv, go_on, shelf, taken
from tests.helpers.catalogues.reading import workbook
from tests.helpers.catalogues.uploading import publish
from tests.helpers.catalogues.watched_lists import create_alert, subjects
from tests.helpers.pricing.admin import staff

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.fixture
def shop():
    return Merchant.objects.create(pk="mch_1", name="Cave Essai", currency="USD", default_size_ml=750)


@pytest.fixture
def correct(client):
    staff(client, *RIGHTS)

    def choose(file, changes):
        address, guess = open_choice(client, file)
        publish_choice(client, address, guess | changes)
        return go_on(CatalogueFile.objects.latest("pk"))

    return choose


def offers():
    current = AnyOffer.objects.filter(withdrawn_at=None).select_related("wine")
    return sorted((offer.wine.display_name, int(offer.price_usd)) for offer in current)


def catalogue():
    return sorted(wine.display_name for wine in Wine.objects.filter(IN_CATALOGUE))


BOTTLES = csv("Hollin Barolo,2019,1,70", "Marten Rioja,2019,6,120", head="Name,Vintage,Bottles,Case price")
PLOTS = csv("Falk Riesling,2019,Hasenberg,70", "Falk Riesling,2019,Dellchen,60", head="Name,Vintage,Plot,Price")


@pytest.mark.expensive
@pytest.mark.parametrize(("data", "kinds"), [(BRANDS, {"brand": ""}), (PLOTS, {"plot": ""})])
def test_a_new_question_stops_no_merchant_and_changes_no_listing(shop, data, kinds):
    imported_by_older_release(shop, data, **kinds)
    before = offers(), set(Listing.objects.values_list("source_id", "wine"))
    for day in (1, 2):
        file = taken(shop, data, hours=24 * day, absent="withdraw")
        assert (file.status, counts(file)) == ("done", {"unchanged": 2})
        assert (offers(), set(Listing.objects.values_list("source_id", "wine"))) == before
        assert any("like your earlier files" in note for note in report.notes(file))
        [condition] = find_open_questions(at(24 * day))
        assert f"“{next(iter(kinds)).title()}”" in condition.summary
    assert find_remedy(condition.subject)[1] == reverse("list-merchant", args=[shop.pk])


PRICES = csv("Falk Riesling,2019,20,20", "Hollin Barolo,2019,70,90", head="Name,Vintage,Price,Retail")


@pytest.mark.parametrize(
    ("data", "kinds", "agreed"),
    [
        pytest.param(PRICES, {"price": "price"}, [("Falk Riesling 2019", 20)], marks=pytest.mark.slow, id="price"),
        pytest.param(BOTTLES, {"bottles": "pack"}, [], marks=pytest.mark.expensive, id="pack"),
    ],
)
def test_offers_that_depend_on_a_question_lapse_and_return_without_news(shop, correct, data, kinds, agreed):
    imported_by_older_release(shop, data, **kinds)
    before = offers(), set(Listing.objects.values_list("source_id", "wine"))
    barolo = Listing.objects.get(title="Hollin Barolo").wine
    services.create_alert(
        user=cast.person(), wine=barolo, alert_request=services.AlertRequest(target=Decimal(80)), now=at(1)
    )
    [subject] = subjects()
    for day in (1, 2):
        file = taken(shop, data, hours=24 * day, absent="withdraw")
        assert (file.status, offers()) == ("done", agreed)
        assert not AnyOffer.objects.filter(withdrawn_at__isnull=False, lapsed_at=None).exists()
        assert (len(list(find_open_questions(at(24 * day)))), subjects()) == (1, [subject])
    correct(file, {})
    assert (offers(), set(Listing.objects.values_list("source_id", "wine"))) == before
    assert subjects() == [subject]


@pytest.mark.expensive
def test_confirming_the_columns_ends_the_question_and_withdraws_nothing(shop, correct):
    shop.tax = "included"  # or the preview would ask, and that answer is a correction
    shop.save()
    imported_by_older_release(shop, BRANDS, brand="")
    again = correct(taken(shop, BRANDS, hours=24), {})
    assert (again.read_with.is_correction, len(offers()), list(find_open_questions(at(25)))) == (False, 2, [])


@pytest.mark.slow
def test_a_new_column_that_could_make_prices_false_still_stops_a_file(shop):
    taken(shop, csv("Hollin Barolo,2019,70", head="Name,Vintage,Price"))
    file = taken(shop, csv("Hollin Barolo,2019,420,Case", head="Name,Vintage,Price,Supplied"), hours=24)
    assert (file.status, offers()) == ("refused", [("Hollin Barolo 2019", 70)])


@pytest.mark.cases(2)
@pytest.mark.slow
@pytest.mark.parametrize("ids", [("", "", ""), ("SKU,", "a,", "b,")], ids=["without IDs", "with IDs"])
@pytest.mark.parametrize(
    ("head", "rows", "wrong", "right", "expected"),
    [
        (
            "Name,Vintage,Price,X",
            ("Hollin Barolo,2019,70,Red", "Glen Marten,1992,900,Spirits"),
            *("", "category", [("Hollin Barolo 2019", 70)]),
        ),
        (
            "Name,Vintage,Price,X",
            ("Chardonnay,2019,70,Hollin", "Chardonnay,2019,14,Marten"),
            *("", "producer", [("Hollin Chardonnay 2019", 70), ("Marten Chardonnay 2019", 14)]),
        ),
        (
            "Name,Vintage,Price,X",
            ("Falk Riesling,2019,32,Spätlese", "Falk Riesling,2019,58,Auslese"),
            *("", "style", [("Falk Riesling Auslese 2019", 58), ("Falk Riesling Spätlese 2019", 32)]),
        ),
        (
            "Name,Vintage,Price,X",
            ("Hollin Barolo,2019,70,1", "Marten Rioja,2019,120,6"),
            *("pack", "quantity", [("Hollin Barolo 2019", 70), ("Marten Rioja 2019", 120)]),
        ),
    ],
    ids=["category", "producer", "style", "stock"],
)
def test_a_correction_takes_back_wrong_offers_and_wines(shop, correct, ids, head, rows, wrong, right, expected):
    data = csv(ids[1] + rows[0], ids[2] + rows[1], head=ids[0] + head)
    file = taken(shop, data, chosen_columns={"": {"price": "price", "x": wrong}})
    assert (file.status, offers() == expected) == ("done", False)
    correct(file, {f"sheet0-column_{4 if ids[0] else 3}": right})
    assert offers() == expected
    assert catalogue() == [name for name, _ in expected]


@pytest.mark.slow
def test_a_corrected_price_is_not_held_and_an_unreadable_one_ends_its_offer(shop, correct):
    shelf(2)
    data = csv("a,Cuvée 1,2019,2.00,52", "b,Cuvée 2,2019,3.00,ask Bob", head="SKU,Name,Vintage,Margin,Shop")
    file = taken(shop, data, chosen_columns={"": {"margin": "price"}})
    correct(file, {"sheet0-column_3": "", "sheet0-column_4": "price"})
    assert offers() == [("Domaine Essai Cuvée 1 2019", 52)]
    assert len(catalogue()) == 2  # the merchant did not add them


@pytest.mark.slow
def test_leaving_a_sheet_out_withdraws_its_offers(shop, correct):
    head = ["Name", "Vintage", "Price"]
    file = taken(shop, workbook([head, ["Hollin Barolo", 2019, 70]], [head, ["Marten Rioja", 2019, 14]]))
    correct(file, {"sheet1-is_read": ""})
    assert offers() == [("Hollin Barolo 2019", 70)]


@pytest.mark.expensive
def test_the_form_of_a_large_workbook_shows_a_part_and_keeps_the_choices_of_the_others(client, shop, correct):
    head = ["Name", "Vintage", "Price", *(f"Extra {n}" for n in range(200)), "Bottles"]
    sheets = [[head, [f"Hollin Barolo {name}", 2019, 70, *["x"] * 200, 4]] for name in ("Bussia", "Cannubi")]
    file = taken(shop, workbook(*sheets))
    page = open_questions(client, file).text
    assert (file.status, page.count('<select name="sheet'), "?sheet=1" in page) == ("refused", 80, True)
    file = correct(file, {})  # the other sheet takes this choice
    assert (file.status, len(offers())) == ("done", 2)

    part = client.get(f"{open_choice(client, file)[0]}?sheet=0&part=5")
    publish(part, **{"sheet0-column_202": "title_rest"})
    chosen = CatalogueSettings.objects.get().chosen_columns["Sheet 0"]
    assert (chosen["extra 199"], chosen["bottles"]) == ("title_rest", "quantity")


@pytest.mark.slow
@pytest.mark.parametrize("false_price", [30, 78])
def test_a_corrected_listing_returns_to_the_known_wine(correct, false_price):
    first, second = (Merchant.objects.create(pk=f"mch_{n}", name=f"Cave {n}", currency="USD") for n in (1, 2))
    taken(first, csv("Hollin Barolo,2019,160", "Marten Rioja,2019,200", head="Name,Vintage,Price"))
    data = csv(f"Hollin Barolo,2019,{false_price},150", "Marten Rioja,2019,20,14", head="Name,Vintage,Btl,USD")
    file = taken(second, data, chosen_columns={"": {"btl": "bottle_price"}})
    assert catalogue() == ["Hollin Barolo 2019"] * 2 + ["Marten Rioja 2019"] * 2

    correct(file, {"sheet0-column_2": "quantity", "sheet0-column_3": "price"})
    assert catalogue() == ["Hollin Barolo 2019"] + ["Marten Rioja 2019"] * 2  # a Rioja at 14 is still not one at 200
    assert [price for _, price in offers()] == [150, 160, 14, 200]
    listings = Listing.objects.filter(title="Hollin Barolo")
    assert len(set(listings.values_list("wine", "matched_by"))) == 1
    assert counts(taken(second, data, hours=24)) == {"unchanged": 2}


@pytest.mark.slow
@pytest.mark.parametrize("has_alert_on_second", [False, True])
def test_alerts_follow_a_corrected_listing_and_hear_only_of_true_prices(correct, has_alert_on_second):
    first, second = (Merchant.objects.create(pk=f"mch_{n}", name=f"Cave {n}", currency="USD") for n in (1, 2))
    taken(first, csv("Hollin Barolo,2019,160", head="Name,Vintage,Price"))
    known = Wine.objects.get()
    head = "Name,Vintage,Btl,USD"
    file = taken(second, csv("Hollin Barolo,2019,30,155", head=head), chosen_columns={"": {"btl": "bottle_price"}})
    create_alert(known.pk, "140.00")
    if has_alert_on_second:
        cast.alert("25.00", wine=Wine.objects.exclude(pk=known.pk).get(), owner="bob")

    correct(file, {"sheet0-column_2": "quantity", "sheet0-column_3": "price"})
    assert subjects() == []
    assert set(Alert.objects.values_list("wine", flat=True)) == {known.pk}
    assert not PriceHistory.objects.filter(price_usd=30).exists()

    taken(second, csv("Hollin Barolo,2019,30,135", head=head), hours=24)
    [subject] = subjects()
    assert "$135.00" in subject
