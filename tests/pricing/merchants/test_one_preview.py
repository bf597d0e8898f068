"""A list's preview has the numbers and changes of its import, however the list came."""

import json
from datetime import timedelta
from io import StringIO

import pytest
from django.core.management import CommandError, call_command
from django.utils import timezone

from jobs.testing import run_job
from pricing.catalogues.importing import importer
from pricing.labels import FILE_LATE
from pricing.listings import services
from pricing.models import AnyOffer, CatalogueFile, Listing, Merchant, Wine
from pricing.previews import labels as preview_labels
from pricing.previews import offer_counts
from tests.helpers.catalogues.columns import open_questions
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.catalogues.uploading import offers, press, publish, sign_in, upload

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
HEAD = "Wine,Price incl. VAT (EUR)"
STAYING = ("Aldaro Pauillac 2016,80", "Calmot Chablis 2020,25", "Solenne Bandol 2017,30")
MAY = (*STAYING, "Marten Rioja 2018,14", "Hollin Barolo 2019,60", "Falk Riesling 2020,9")
JUNE = ("Estre Douro 2019,20", "Hollin Barolo 2019,66", "Marten Rioja 2018,12", *STAYING)
JUNE_CHANGES = {
    "Cheaper": [("Marten Rioja 2018", "€12.00", "€14.00")],
    "Dearer": [("Hollin Barolo 2019", "€66.00", "€60.00")],
    "New": [("Estre Douro 2019", "€20.00", "")],
    "Gone": [("Falk Riesling 2020", "€9.00", "")],
}


@pytest.fixture
def operator(client):
    return sign_in(client, "view_cataloguefile", "change_listing")


@pytest.fixture
def shop():
    return Merchant.objects.create(pk="mch_1", name="Cave Essai", default_size_ml=750)


@pytest.fixture
def dry_run(shop, tmp_path):
    def run(data, *options):
        (path := tmp_path / "list.csv").write_bytes(data)
        call_command("import_catalogue", shop.pk, str(path), "--dry-run", *options, stdout=(out := StringIO()))
        return json.loads(out.getvalue()) if options else out.getvalue()

    return run


def price_list(*rows):
    return csv(*rows, head=HEAD)


def numbered(*rows, digits=1):
    return csv(*(f"{number:0{digits}},{row}" for number, row in enumerate(rows, 1)), head=f"SKU,{HEAD}")


def changes(page):
    groups = page.context["changes"]
    return {group.heading: [(wine.name, wine.price, wine.was) for wine in group.wines] for group in groups}


def reasons(preview):
    return {each["reason"]: each["rows"] for each in preview.context["found"].counts.without_offer}


def publish_as_shown(preview, *, other_offers=0):
    """Checks that the import does what a later list's preview has said. Returns the changes."""
    counts, wines = preview.context["found"].counts, Wine.objects.count()
    page = publish(preview)
    assert (len(offers()) - other_offers, Wine.objects.count() - wines) == (counts.offers, counts.for_new_wines)
    assert changes(page) == changes(preview)
    return changes(page)


def test_a_first_list_gets_the_offers_that_its_preview_counts(operator):
    publish(upload(operator, price_list(*STAYING), merchant="Other"))
    others = ("Marten Rioja 2018,13", "Corkscrew,5", "Brevin Soave 2021,call us", "Rosso del Colle 2019 MAG,40")
    preview = upload(operator, price_list(*MAY, *others))
    assert "offers: 3 for wines in your catalogue, 3 for new wines" in preview.text
    assert (preview.context["found"].rows, list(reasons(preview).values())) == (10, [1, 1, 1, 1])
    publish(preview)
    assert (len(offers()), Wine.objects.count()) == (3 + 6, 6)


def test_the_next_list_changes_what_its_preview_says(operator):
    publish(upload(operator, price_list(*MAY)))
    assert publish_as_shown(upload(operator, price_list(*JUNE))) == JUNE_CHANGES


@pytest.mark.parametrize("chunk", [2, 100])
def test_running_numbers_that_move_to_other_wines_are_no_changes(operator, settings, chunk):
    settings.CATALOGUE_CHUNK = chunk
    publish(upload(operator, numbered(*MAY)))
    assert publish_as_shown(upload(operator, numbered(*JUNE))) == JUNE_CHANGES


def test_of_a_repeated_wine_only_the_lowest_price_counts(operator):
    publish(upload(operator, numbered(*STAYING, "Marten Rioja 2018,14", "Marten Rioja 2018,16")))
    preview = upload(operator, numbered(*STAYING, "Marten Rioja 2018,17", "Marten Rioja 2018,15"))
    assert reasons(preview) == {preview_labels.REPEATED: 1}
    assert publish_as_shown(preview) == {"Dearer": [("Marten Rioja 2018", "€15.00", "€14.00")]}


def test_wines_with_one_name_and_far_apart_prices_are_counted_apart(operator):
    publish(upload(operator, numbered(*STAYING, "Château Bellevue 2019,120")))
    namesakes = [f"Château Bellevue 2019,{price}" for price in (120, 12, 1500)]
    preview = upload(operator, numbered(*STAYING, *namesakes))
    assert preview.context["found"].counts.for_new_wines == 2
    assert {kind: len(wines) for kind, wines in publish_as_shown(preview).items()} == {"New": 2}


@pytest.mark.parametrize("digits", [3, 1], ids=["same IDs", "IDs without their leading zeros"])
def test_rows_that_an_operator_has_matched_or_set_aside_stay_so(operator, digits):
    page = publish(upload(operator, numbered(*STAYING, "Corte,30", "Icono,48", digits=3)))
    press(page, "List as a wine", listing=Listing.objects.get(title="Corte").pk)
    services.set_aside(listing_id=Listing.objects.get(title="Icono").pk, now=timezone.now())

    preview = upload(operator, numbered(*STAYING, "Corte,28", "Icono,45", digits=digits))
    assert reasons(preview) == {preview_labels.SET_ASIDE: 1}
    assert publish_as_shown(preview) == {"Cheaper": [("Corte", "€28.00", "€30.00")]}


@pytest.mark.parametrize(("answer", "gone", "other_offers"), [("parts", 0, 5), ("whole", 5, 0)])
def test_the_wines_that_a_part_lacks_are_not_gone(operator, answer, gone, other_offers):
    publish(upload(operator, price_list(*MAY)))
    preview = upload(operator, price_list("Marten Rioja 2018,12", "Estre Douro 2019,20"))
    changed = publish_as_shown(press(preview, "Show offers", short_files=answer), other_offers=other_offers)
    assert (len(changed["Cheaper"]), len(changed["New"]), len(changed.get("Gone", ()))) == (1, 1, gone)


def test_a_list_after_a_long_silence_is_compared_with_the_last_one(operator):
    publish(upload(operator, price_list(*MAY)))
    CatalogueFile.objects.update(received_at=timezone.now() - timedelta(days=90))
    AnyOffer.objects.update(seen_at=timezone.now() - timedelta(days=90))
    Merchant.objects.update(silence_warned_at=timezone.now() - timedelta(days=45))
    run_job("unconfirmed-offers")
    assert offers() == []
    assert publish_as_shown(upload(operator, price_list(*JUNE))) == JUNE_CHANGES


def test_the_same_file_again_keeps_the_changes_of_its_list(operator):
    for rows in (MAY, JUNE):
        publish(upload(operator, price_list(*rows)))
    preview = upload(operator, price_list(*JUNE))
    assert (changes(preview), changes(publish(preview))) == ({}, JUNE_CHANGES)


def test_a_dry_run_has_the_numbers_of_the_preview(operator, dry_run):
    publish(upload(operator, price_list(*MAY)))
    data = price_list(*JUNE, "Corkscrew,5")
    found = upload(operator, data).context["found"]
    assert "\n".join(found.as_lines()) in dry_run(data)
    assert found.as_lines()[-4:] == ["Cheaper: 1", "Dearer: 1", "New: 1", "Gone: 1"]
    counts = {"read": 7, "offers": 6, "new": 2, "asked_anew": 2, "same": 3, "unread": 0, "absent": 1}
    assert counts.items() <= dry_run(data, "--json").items()


def test_a_dry_run_warns_of_an_assumed_currency_and_of_an_older_list(shop, dry_run):
    data = csv("Marten Rioja 2018,14", head="Wine,Price")
    taken(shop, data, currency="GBP")
    assert dry_run(data, "--json", "--as-of", "2020-01-01T00:00:00Z")["notes"] == [
        preview_labels.QUESTIONS["tax"],
        FILE_LATE,
        "Prices without a currency are read as GBP.",
    ]


@pytest.mark.parametrize(
    "rows",
    [[f"{row.partition(',')[0]}," for row in MAY], ["Marten Rioja 2018,14"] * 6],
    ids=["no prices", "one name too often"],
)
def test_the_preview_and_the_dry_run_refuse_what_the_import_refuses(operator, shop, dry_run, monkeypatch, rows):
    monkeypatch.setattr(importer, "MAX_ROWS_OF_NAME", 5)
    taken(shop, numbered(*MAY))
    with pytest.raises(CommandError, match="Nothing was imported"):
        dry_run(numbered(*rows))
    preview = upload(operator, numbered(*rows))
    assert "Publish prices" not in preview.text
    assert taken(shop, numbered(*rows), hours=24).error == preview.context["error"] != ""


def test_a_long_first_list_is_estimated_and_says_so(operator, dry_run, monkeypatch):
    monkeypatch.setattr(offer_counts, "LONGEST_COUNTED", 10)
    monkeypatch.setattr(offer_counts, "SAMPLE_ROWS", 5)
    data = price_list(*(f"Hollin Barolo {year},60" for year in range(2000, 2015)))
    estimated = preview_labels.ESTIMATED.format(sample=5)
    assert {"read": 15, "new": 15, "offers": 15, "sample": 5}.items() <= dry_run(data, "--json").items()
    assert estimated in dry_run(data)

    preview = upload(operator, data)
    assert (estimated in preview.text, preview.context["found"].counts.offers) == (True, 15)
    publish(preview)
    assert "estimated" not in upload(operator, data.replace(b"60", b"61")).text


def test_we_ask_about_vat_for_a_file_that_the_merchant_has_sent(operator, shop):
    taken(shop, csv("Marten Rioja 2018,14", head="Wine,Price EUR"))
    page = operator.get("/shops/merchants/mch_1")
    assert preview_labels.QUESTIONS["tax"] in page.text

    page = publish(press(page, "Answer question"), tax="excluded")
    assert (offers(), preview_labels.QUESTIONS["tax"] in page.text) == (["14.00 EUR excluded"], False)
    taken(shop, csv("Marten Rioja 2018,13", head="Wine,Price EUR"), hours=24)
    assert offers() == ["13.00 EUR excluded"]


def test_the_address_of_the_admins_old_page_leads_to_the_questions_of_the_newest_list(operator, shop):
    head = "Wine,Pack,Price incl. VAT (EUR)"
    first = taken(shop, csv("Marten Rioja 2018,1,14", "Hollin Barolo 2019,6,300", head=head))
    taken(shop, csv("Marten Rioja 2018,1,14", "Hollin Barolo 2019,6,360", head=head), hours=24)
    page = operator.get(f"/admin/pricing/cataloguefile/{first.pk}/columns/", follow=True)
    assert open_questions(operator, first).context["file"] == page.context["file"]  # no second draft

    publish(page, **{"sheet0-unit": "case"})
    assert offers() == ["14.00 EUR included", "60.00 EUR included"]


@pytest.mark.parametrize(("price", "dearer", "held"), [(599, 1, None), (600, 0, 1)])
def test_a_price_that_the_import_will_hold_is_no_offer_and_no_change(operator, price, dearer, held):
    publish(upload(operator, price_list(*STAYING, "Hollin Barolo 2019,60")))
    preview = upload(operator, price_list(*STAYING, f"Hollin Barolo 2019,{price}"))
    assert reasons(preview).get(preview_labels.HELD) == held
    assert len(publish_as_shown(preview).get("Dearer", ())) == dearer
