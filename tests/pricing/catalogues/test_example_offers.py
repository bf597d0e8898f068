"""The preview, the dry run and the report show a few offers that a list gives."""

from io import StringIO

import pytest
from django.core.management import CommandError, call_command
from django.urls import reverse

from pricing import labels
from pricing.catalogues.readers.report import examples
from pricing.catalogues.reports import report
from pricing.merchants import labels as merchant_labels
from pricing.models import AnyOffer, CatalogueFile, CataloguePiece, CatalogueSettings, Merchant
from tests.helpers.catalogues.columns import RIGHTS, open_choice, open_questions, publish_choice, table
from tests.helpers.catalogues.importing import csv, go_on, taken
from tests.helpers.catalogues.reading import take
from tests.helpers.pricing.admin import staff

CASES = csv(
    "Hollin Barolo (OWC 6),2019,75cl,72.00,",
    "Marten Rioja,2018,150cl,30.00,25.00",
    "Falk Riesling (OWC),2020,75cl,45.00,",
    head="Wine,Vintage,Size,Price,Special Offer",
)


@pytest.fixture
def shop():
    return Merchant.objects.create(pk="mch_1", name="Cave Essai", currency="USD", default_size_ml=750)


def shown_offers(response):
    [form] = response.context["forms"].sheets
    return [(offer.wine, offer.vintage, offer.size.replace("\xa0", " "), offer.price) for offer in form.result.examples]


@pytest.mark.parametrize("rows_at_once", [2, 100])
def test_the_cheapest_and_the_dearest_are_bottles_of_wine_in_stock(monkeypatch, rows_at_once):
    monkeypatch.setattr(examples, "ROWS_AT_ONCE", rows_at_once)
    data = table(
        "Wine;Size;Price;Stock",
        *["Marten Rioja 2019;75cl;30,00;5"] * 3,
        "Corkscrew;;2,00;5",
        "Falk Riesling 2019;12 x 75cl;120,00;5",
        "Falk Silvaner 2019;75cl;5,00;0",
        "Hollin Barolo 1990;75cl;1.200,00;5",
        "Hollin Barolo 2019;6 x 75cl;2.400,00;5",
        "Marten Rioja 2018;75cl;31,00;5",
    )
    [sheet] = take(data).sheets
    assert [(each.row.line, each.is_cheapest, each.is_dearest) for each in sheet.examples] == [
        *((2, False, False), (3, False, False), (4, False, False)),
        *((6, True, False), (8, False, True)),
    ]


@pytest.mark.parametrize(
    "rows",
    [
        ("Hollin Barolo 2015 2016,6 x 75cl,6.00", "Hollin Barolo 2017 2018,6 x 75cl,9000.00"),
        ("Hollin Barolo 2018,Jeroboam,6.00", "Hollin Barolo 2017,Jeroboam,9000.00"),
    ],
)
def test_a_mixed_case_or_an_unclear_size_is_neither_the_cheapest_nor_the_dearest(rows):
    [sheet] = take(
        table("Wine,Size,Price", "Marten Rioja 2019,75cl,14.00", *rows, "Falk Riesling 2019,75cl,30.00")
    ).sheets
    assert [each.row.line for each in sheet.examples if each.is_cheapest or each.is_dearest] == [2, 5]


@pytest.mark.parametrize("kind", ["price", "bottle_price"])
def test_each_choice_shows_a_row_of_each_kind_of_case(kind):
    data = table(
        "Wine,Fmt,Pack,Price",
        *("Marten Rioja 2019,bottle,,5", "Hollin Barolo 1990,bottle,,9000", "Falk Riesling 2019,bottle,,30"),
        *("Hollin Barolo 2019 (OWC6),bottle,,70", "Hollin Barolo 2018 (OWC6),bottle,,70"),
        *("Hollin Mixed Case,OWC6,,300", "Hollin Barolo 2016,OWC6,,420", "Hollin Barolo 2015,OWC12,,840"),
        *("Hollin Barolo 2014,6 x 75cl,,420", "Hollin Barolo 2013,75cl,6,420", "Hollin Barolo 2012,75cl,1,70"),
    )
    [sheet] = take(data, chosen_columns={"": {"fmt": "size", "pack": "pack", "price": kind}}).sheets
    shown = {each.row.line: each.case_cell for each in sheet.examples[3:]}
    assert shown == {5: "", 8: "OWC6", 10: "6 x 75cl", 11: "6"}


MIXED_WORDINGS = table(
    "Wine,Size,Price",
    *("Marten Rioja 2019,12/750,14", "Marten Rioja 2018,12/750,15", "Marten Rioja 2018,6/1500,32"),
    *("Falk Riesling 2019 (OWC 6),75cl,33", "Hollin Barolo 2019,6 x 75cl,420", "Hollin Barolo 1990,750,900"),
)


@pytest.mark.parametrize("kind", ["price", "bottle_price"])
def test_a_case_that_is_sold_is_shown_beside_those_that_bottles_come_in(kind):
    [sheet] = take(MIXED_WORDINGS, chosen_columns={"": {"price": kind}}).sheets
    assert [each.case_cell for each in sheet.examples if each.case_cell] == ["12/750", "6 x 75cl"]


@pytest.mark.parametrize(("choice", "count"), [({"price": "price"}, 5), ({"price": "bottle_price"}, 0), ({}, 0)])
def test_each_row_whose_price_the_answer_gives_to_a_case_is_counted(choice, count):
    [sheet] = take(MIXED_WORDINGS, chosen_columns={"": choice}).sheets
    assert sheet.cases == count


def test_computed_prices_are_ranked_by_their_value_and_two_currencies_not_at_all():
    rows = ("Marten Rioja 2019,12.348", "Hollin Barolo 2019,70.5")
    [sheet] = take(table("Wine,Price", *rows)).sheets
    assert [(each.is_cheapest, each.is_dearest) for each in sheet.examples] == [(True, False), (False, True)]
    [sheet] = take(table("Wine,Price", "Marten Rioja 2019,140 SEK", "Hollin Barolo 2019,70 EUR")).sheets
    assert [(each.is_cheapest, each.is_dearest) for each in sheet.examples] == [(False, False)] * 2


def test_unused_columns_with_amounts_are_noted():
    data = table(
        "Wine,Price,Special Offer,Drink from,Shelf,Featured",
        "Hollin Barolo 2019,70,-,2030,A3,1",
        "Marten Rioja 2019,14,12.50,2028,B1,0",
    )
    [sheet] = take(data).sheets
    assert [column.name for column in sheet.columns if column.has_amounts] == ["Special Offer"]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_an_operator_sees_what_each_choice_would_publish_and_the_report_agrees(client, shop):
    file = taken(shop, CASES)
    staff(client, *RIGHTS)
    address, guess = open_choice(client, file)
    proposed = client.post(address, guess | {"sheet0-unit": "case"}, follow=True)
    assert shown_offers(proposed) == [
        ("Hollin Barolo (OWC 6)", "2019", "6 × 75 cl", "$12.00"),
        ("Marten Rioja", "2018", "1.5 l", "$30.00"),
        ("Falk Riesling (OWC)", "2020", "75 cl", "No offer"),
    ]
    assert "$12.00" in proposed.text
    assert "Unused columns with amounts: “Special Offer” (25.00)" in proposed.text

    per_bottle = guess | {"sheet0-column_3": "bottle_price"}
    tried = client.post(address, per_bottle, follow=True)
    assert [offer[2:] for offer in shown_offers(tried)] == [
        ("75 cl", "$72.00"),
        ("1.5 l", "$30.00"),
        ("75 cl", "$45.00"),
    ]
    assert (AnyOffer.objects.count(), CatalogueSettings.objects.get().chosen_columns) == (0, {})

    publish_choice(client, address, per_bottle)
    imported = go_on(CatalogueFile.objects.latest("pk"))
    assert sorted(AnyOffer.objects.values_list("price_usd", flat=True)) == [30, 45, 72]
    page = client.get(reverse("admin:pricing_cataloguefile_change", args=[imported.pk]))
    assert page.context["sheets"][0].examples == tried.context["forms"].sheets[0].result.examples
    assert "$72.00" in page.text


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_an_operator_sees_that_a_price_per_bottle_would_be_that_of_a_case(client, shop):
    rows = [f"Hollin Barolo (OWC6),{year},bottle,70" for year in (2017, 2018, 2019)]
    rows += ["Marten Rioja,2016,OWC6,180", "Falk Riesling,2005,bottle,900", "Falk Silvaner,2020,bottle,9"]
    file = taken(shop, csv(*rows, head="Wine,Vintage,Fmt,Price"))
    staff(client, *RIGHTS)
    address, guess = open_choice(client, file)
    tried = client.post(address, guess | {"sheet0-unit": "case"}, follow=True)
    assert ("Marten Rioja", "2016", "6 × 75 cl", "$30.00") in shown_offers(tried)

    tried = client.post(address, guess | {"sheet0-column_3": "bottle_price"}, follow=True)
    assert ("Marten Rioja", "2016", "75 cl", "$180.00") in shown_offers(tried)
    assert "The row names a case: “OWC6”." in tried.text


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_the_page_says_why_it_shows_no_offers(client, shop):
    file = taken(shop, CASES)
    staff(client, *RIGHTS)
    address, guess = open_choice(client, file)
    assert "Choose the column with the price." in client.post(address, guess | {"sheet0-column_3": ""}).text
    CatalogueFile.objects.exclude(pk=file.pk).delete()
    CataloguePiece.objects.all().delete()
    assert merchant_labels.CONTENT_GONE.format(shop=shop.name) in open_questions(client, file).text


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_dry_run_shows_the_offers_of_a_refused_list(shop, tmp_path):
    (path := tmp_path / "list.csv").write_bytes(CASES)
    with pytest.raises(CommandError):
        call_command("import_catalogue", shop.pk, str(path), "--dry-run", stdout=(out := StringIO()))
    assert f"(OWC 6) · 2019 · – · No offer. {labels.BOTTLE_OR_WHOLE_CASE}" in out.getvalue()
    assert "Line 3: Marten Rioja · 2018 · 1.5\xa0l · $30.00." in out.getvalue()
    assert "“Special Offer”" in out.getvalue()


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_the_report_names_the_few_cases_of_a_long_list_and_an_answer_gives_them_offers(client, shop):
    rows = ["Marten Rioja,2018,30"] * 20 + ["Hollin Barolo (Case of 6),2019,420", "Falk Riesling,2020,90"]
    file = taken(shop, csv(*rows, head="Wine,Vintage,Price"))
    result = report.as_json(file)
    [sheet], [problem] = result["sheets"], result["problems"]
    assert (file.status, sheet["questions"], sheet["notes"]) == ("done", [], [])
    assert (problem["line"], problem["rows"], problem["reason"]) == (22, 1, labels.BOTTLE_OR_WHOLE_CASE)
    assert (sheet["examples"][-2]["line"], sheet["examples"][-2]["note"]) == (22, labels.BOTTLE_OR_WHOLE_CASE)
    assert sorted(AnyOffer.objects.values_list("price_usd", flat=True)) == [30, 90]

    staff(client, *RIGHTS)
    address, guess = open_choice(client, file)
    publish_choice(client, address, guess | {"sheet0-unit": "case"})
    [sheet] = report.as_json(go_on(CatalogueFile.objects.latest("pk")))["sheets"]
    assert sheet["notes"] == [labels.CASE_ROWS.format(count=1)]
    assert sheet["examples"][-2] == {
        **{"line": 22, "wine": "Hollin Barolo (Case of 6)", "vintage": "2019", "bottles": 6, "size_ml": 750},
        **{"bottle_price": "70.00", "currency": "USD", "note": ""},
    }
    assert sorted(AnyOffer.objects.values_list("price_usd", flat=True)) == [30, 70, 90]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_the_merchants_own_tax_setting_chooses_the_gross_price(shop):
    Merchant.objects.update(tax="included")
    file = taken(shop, csv("Marten Rioja,2018,25,30", head="Wine,Vintage,Unit Price,Unit Price Incl. VAT"))
    assert AnyOffer.objects.get().price_usd == 30
    assert "merchant_tax" not in file.settings.file  # row_source.py passes it separately
