"""An operator explains a merchant's words for its stock, and says which rows are wines."""

import pytest
from django.utils import timezone

from pricing import labels as pricing_labels
from pricing.listings import services
from pricing.merchants import labels as merchant_labels
from pricing.models import CatalogueFile, CatalogueSettings, Listing, Merchant, Wine
from pricing.previews import labels
from tests.helpers.catalogues.columns import open_questions
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.catalogues.reading import workbook
from tests.helpers.catalogues.uploading import offers, press, publish, reload, sign_in, upload
from tests.helpers.pages.forms import find_form
from tests.helpers.pricing.admin import staff

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
PRICE = "Price incl. VAT (EUR)"
STOCK = csv(
    *("Marten Rioja 2018,OK,14", "Hollin Barolo 2019,OK,60", "Falk Riesling 2020,Afloat,9", "Essai Morgon 2021,3,15"),
    head=f"Wine,Stock,{PRICE}",
)
BLENDS = csv(
    "Gran Malbec,Arlanda,21", "Corte,Arlanda,30", "Icono,Arlanda,48", "Gin,Arlanda,25", head=f"Wine,Producer,{PRICE}"
)


@pytest.fixture
def operator(client):
    return sign_in(client, "change_listing")


def amounts():
    return [int(float(offer.split()[0])) for offer in offers()]


def explain(page, **answers):
    [form] = page.context["forms"].sheets
    return {field.html_name: answers[field.label] for field, _ in form.stock_lines() if field.label in answers}


def set_aside(preview):
    return {each["reason"]: each["names"] for each in preview.context["found"].counts.without_offer}


def reasons(page):
    return {row.name: row.reason for row in page.context["without_offer"]}


def test_the_words_for_the_stock_are_asked_once_and_remembered(operator):
    preview = upload(operator, STOCK)
    assert "Publish prices" not in preview.text
    assert list(set_aside(preview)) == [labels.UNCLEAR_STOCK]
    assert press(preview, "Show offers", **explain(preview, OK="in")).text.count(pricing_labels.CHOOSE_ANSWER) == 1

    publish(preview, **explain(preview, OK="in", Afloat="out"))
    assert amounts() == [14, 15, 60]
    publish(upload(operator, STOCK.replace(b"Afloat", b"ok").replace(b"OK,60", b"afloat,60")))
    assert amounts() == [9, 14, 15]


def test_a_changed_answer_for_a_word_is_a_correction_and_a_first_one_is_not(operator):
    preview = upload(operator, STOCK)
    publish(preview, **explain(preview, OK="in", Afloat="in"))
    publish(preview, **explain(preview, OK="in", Afloat="out"))  # after Back
    assert (amounts(), CatalogueFile.objects.latest("pk").read_with.is_correction) == ([14, 15, 60], True)

    next_month = upload(operator, STOCK.replace(b"Afloat", b"Plenty"))
    publish(next_month, **explain(next_month, Plenty="in"))
    assert (amounts(), CatalogueFile.objects.latest("pk").read_with.is_correction) == ([9, 14, 15, 60], False)
    assert CatalogueSettings.objects.get().sheet_answers[""]["stock_words"]["afloat"] == "out"


def test_the_words_need_no_answer_if_their_column_is_not_used(operator):
    publish(upload(operator, STOCK), **{"sheet0-column_1": ""})
    assert amounts() == [9, 14, 15, 60]


def test_the_words_of_a_sent_list_are_answered_on_the_same_page(client):
    file = taken(Merchant.objects.create(pk="mch_1", name="Cave Essai"), STOCK)
    assert amounts() == [15]
    operator = sign_in(client, "view_cataloguefile", "change_cataloguefile")
    page = open_questions(operator, file)
    fields = [name for name in find_form(page, "Show offers").values if "stock_" in name]
    publish(page, **dict.fromkeys(fields, "in"))
    assert CatalogueSettings.objects.get().sheet_answers[""]["stock_words"] == {"ok": "in", "afloat": "in"}


def test_the_preview_names_the_rows_that_the_import_sets_aside(operator):
    preview = upload(operator, BLENDS)
    names = {reason: [name.strip() for name in names] for reason, names in set_aside(preview).items()}
    assert names == {labels.NO_SIGN_OF_WINE: ["Arlanda Corte", "Arlanda Icono"], labels.OTHER_PRODUCT: ["Arlanda Gin"]}
    assert "Arlanda Gin" in preview.text
    assert ("€30.00" in preview.text, "€21.00" in preview.text) == (False, True)
    assert sorted(reasons(publish(preview)).values()) == sorted([*[labels.NO_SIGN_OF_WINE] * 2, labels.OTHER_PRODUCT])
    assert amounts() == [21]


def test_the_dearest_example_is_no_row_that_may_be_set_aside(operator):
    preview = upload(operator, BLENDS + b"Torrontes,Arlanda,12\n")
    [form] = preview.context["forms"].sheets
    assert [offer.price for offer in form.examples if offer.note == pricing_labels.EXAMPLE_DEAREST] == ["€21.00"]


def test_the_preview_does_not_set_aside_another_vintage_of_a_known_wine(operator):
    publish(upload(operator, BLENDS.replace(b"Corte", b"Corte 2019"), merchant="Other"))
    assert len(set_aside(upload(operator, BLENDS))[labels.NO_SIGN_OF_WINE]) == 1


@pytest.mark.parametrize("title", ["Corte", "Gin"])
def test_a_row_that_an_operator_calls_a_wine_keeps_its_offer_in_later_lists(operator, title):
    page = publish(upload(operator, BLENDS))
    listing = Listing.objects.get(title=title)
    for _ in range(2):
        page = press(page, "List as a wine", listing=listing.pk)
    assert (amounts(), Wine.objects.count()) == ([21, listing.price], 2)

    publish(upload(operator, BLENDS.replace(b",30", b",28").replace(b",25", b",28")))
    assert amounts() == [21, 28]


def test_an_operator_can_say_that_a_case_has_one_wine(operator):
    page = publish(upload(operator, csv("Calmot Brut Collection,6 x 75cl,240", head=f"Wine,Size,{PRICE}")))
    assert list(reasons(page).values()) == [pricing_labels.MAYBE_MIXED_CASE]
    press(page, "List as a wine")
    assert amounts() == [40]


def test_an_operator_can_say_which_wine_a_row_is(operator):
    page = publish(upload(operator, BLENDS))
    address = f"/admin/pricing/listing/{Listing.objects.get(title='Corte').pk}/change/"
    assert address in page.text
    press(operator.get(address), "Save", other=Wine.objects.get().pk)
    assert Listing.objects.get(title="Corte").wine == Wine.objects.get()


def test_no_word_of_an_operator_gives_an_offer_to_an_unclear_size_or_another_merchants_row(operator):
    publish(upload(operator, BLENDS, merchant="Other"))
    page = publish(upload(operator, csv("Solenne Jeroboam,30", head=f"Wine,{PRICE}")))
    assert ("List as a wine" in page.text, "Choose wine" in page.text) == (False, False)
    for sent in (Listing.objects.get(title="Solenne Jeroboam").pk, Listing.objects.get(title="Corte").pk, "x"):
        answer = operator.post(page.wsgi_request.path, {"act": "wine", "listing": sent}, follow=True)
        assert [message.level_tag for message in answer.context["messages"]] == ["error"]
    assert amounts() == [21]


def test_staff_who_may_only_look_cannot_list_a_row(client):
    taken(Merchant.objects.create(pk="mch_1", name="Cave Essai"), BLENDS)
    viewer = staff(client, "view_pricesource")
    text = viewer.get("/shops/merchants/mch_1").text
    assert not any(button in text for button in ("List as a wine", "Choose wine", "all rows as wines"))
    sent = {"act": "wine", "listing": Listing.objects.get(title="Corte").pk}
    assert viewer.post("/shops/merchants/mch_1", sent).status_code == 403


def test_one_answer_makes_wines_of_the_rows_of_all_lists_but_not_of_gin(operator):
    page = publish(upload(operator, BLENDS))
    malbec = Wine.objects.get()
    publish(press(page, "Preview all rows as wines"))
    assert (amounts(), Listing.objects.get(title="Gran Malbec").wine) == ([21, 30, 48], malbec)

    page = publish(upload(operator, BLENDS + b"Cumbre,Arlanda,70\n"))
    assert (amounts(), list(reasons(page).values())) == ([21, 30, 48, 70], [labels.OTHER_PRODUCT])


def test_the_preview_takes_that_answer_too_and_a_list_of_clear_wines_is_not_asked(operator):
    assert merchant_labels.ONLY_WINES not in upload(operator, STOCK).text
    publish(upload(operator, BLENDS), has_only_wines="on")
    assert amounts() == [21, 30, 48]


def test_the_page_tells_a_mixed_case_from_a_row_that_an_operator_has_set_aside(operator):
    data = csv("Rioja Mixed Case,6 x 75cl,90", "Corte,75cl,30", head=f"Wine,Size,{PRICE}")
    page = publish(upload(operator, data))
    services.set_aside(listing_id=Listing.objects.get(title="Corte").pk, now=timezone.now())
    assert set(reasons(reload(page)).values()) == {pricing_labels.MIXED_CASE, labels.SET_ASIDE}


@pytest.mark.parametrize(("code", "currency"), [("[$$-409]#,##0.00", "AUD"), ('"US$"#,##0.00', "USD")])
def test_a_cell_that_shows_only_a_dollar_sign_is_in_the_merchants_dollars(code, currency):
    shop = Merchant.objects.create(pk="mch_1", name="Cave Essai", currency="AUD")
    taken(shop, workbook([["Wine", "Price"], ["Hollin Barolo 2019", 145]], formats={"B2": code}))
    assert Listing.objects.values_list("price", "currency").get() == (145, currency)
