"""An answer can be changed at any time and on any page, and the offers then follow it."""

import re
from datetime import timedelta

import pytest
from django.core import mail
from django.db.models import F
from django.utils import timezone

from jobs.testing import run_job, run_pending
from pricing.catalogues.importing import importer
from pricing.merchants import labels
from pricing.models import CatalogueFile, CataloguePiece, CatalogueSettings, HeldPrice, Merchant, PriceHistory, Wine
from tests.helpers import cast
from tests.helpers.catalogues.columns import open_choice, publish_choice
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.catalogues.uploading import (
    IN_EUROS_WITH_TAX,
    import_queued,
    offers,
    press,
    publish,
    reload,
    sign_in,
    upload,
)
from tests.helpers.pages.forms import find_form

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
CASE_OF_SIX = csv("Clos Neuf Rouge 2016,6,120.00", head="Wine,Pack,Price")
RIOJA = csv("Marten Rioja 2018,14", head="Wine,Price")
BOTTLE, CASE = {"sheet0-unit": "bottle"}, {"sheet0-unit": "case"}


@pytest.fixture
def operator(client):
    return sign_in(client, "view_cataloguefile")


@pytest.fixture
def shop():
    return Merchant.objects.create(pk="mch_1", name="Cave Essai", currency="USD", tax="included", default_size_ml=750)


@pytest.mark.parametrize(
    ("first", "second", "offer"),
    [
        (CASE, BOTTLE, "120.00 EUR included"),
        (BOTTLE, CASE, "20.00 EUR included"),
        (BOTTLE, {"currency": "SEK"}, "120.00 SEK included"),
        (BOTTLE, {"tax": "excluded"}, "120.00 EUR excluded"),
    ],
)
def test_after_back_another_answer_corrects_the_offers(operator, first, second, offer):
    preview = upload(operator, CASE_OF_SIX)
    publish(preview, **IN_EUROS_WITH_TAX, **first)
    run_pending()

    after_back = reload(preview)
    assert find_form(after_back, "Show offers").values["sheet0-unit"] == [first["sheet0-unit"]]
    publish(after_back, **second)
    assert (offers(), HeldPrice.objects.count()) == ([offer], 0)
    run_pending()
    assert len(set(PriceHistory.objects.values_list("price_usd"))) == 1


def test_another_currency_with_the_next_list_can_be_a_correction(operator):
    publish(upload(operator, RIOJA), currency="EUR", tax="included")
    run_pending()
    publish(upload(operator, RIOJA.replace(b"14", b"15")), currency="SEK", since="start")
    assert (offers(), HeldPrice.objects.count()) == (["15.00 SEK included"], 0)
    run_pending()
    assert set(PriceHistory.objects.values_list("native_price", "native_currency")) == {(14, "SEK"), (15, "SEK")}


@pytest.mark.parametrize("is_next_list", [True, False])
def test_the_step_to_another_currency_is_no_drop_but_may_reach_a_target(operator, is_next_list):
    page = publish(upload(operator, RIOJA), currency="GBP", tax="included")
    run_pending()
    cast.alert(None, wine=Wine.objects.get(), kind="any", owner="alice")
    cast.alert("17.00", wine=Wine.objects.get(), owner="bob")
    cast.alert("12.00", wine=Wine.objects.get(), owner="charlie")
    run_pending()
    mail.outbox = []

    preview = upload(operator, RIOJA.replace(b"14", b"15")) if is_next_list else press(page, "Change answers")
    publish(preview, currency="EUR", since="start")
    run_pending()
    assert [email.to for email in mail.outbox] == [[cast.person("bob").email]]
    assert "down" not in mail.outbox[0].subject


def test_a_first_answer_with_a_later_list_corrects_nothing(operator):
    publish(upload(operator, RIOJA.replace(b"Price", b"Price incl. VAT (EUR)")))
    publish(upload(operator, RIOJA), **IN_EUROS_WITH_TAX)
    assert not CatalogueFile.objects.latest("pk").read_with.is_correction


def test_a_corrected_currency_leaves_the_history_of_lists_that_had_the_right_one(operator):
    publish(upload(operator, RIOJA), **IN_EUROS_WITH_TAX)
    page = publish(upload(operator, RIOJA.replace(b"14", b"15")), currency="GBP", since="next")
    run_pending()
    publish(press(page, "Change answers"), currency="EUR")
    run_pending()
    assert set(PriceHistory.objects.values_list("native_price", "native_currency")) == {(14, "EUR"), (15, "EUR")}


def test_the_same_answers_after_back_import_nothing(operator):
    preview = upload(operator, CASE_OF_SIX)
    publish(preview, **IN_EUROS_WITH_TAX, **CASE)
    assert labels.UNCHANGED in press(reload(preview), "Show offers").text
    assert CatalogueFile.objects.count() == 1


def test_an_answer_on_an_earlier_lists_page_corrects_the_newest_list(operator):
    preview = press(upload(operator, CASE_OF_SIX), "Show offers", **IN_EUROS_WITH_TAX, **CASE)
    publish(preview)
    publish(upload(operator, CASE_OF_SIX.replace(b"120", b"126")))
    publish(preview, **BOTTLE, since="start")
    assert offers() == ["126.00 EUR included"]


def test_uploaded_lists_are_kept_so_that_their_answers_can_be_changed_months_later(operator):
    publish(upload(operator, CASE_OF_SIX), **IN_EUROS_WITH_TAX, **CASE)
    page = publish(upload(operator, CASE_OF_SIX.replace(b"120", b"126")))
    upload(operator, CASE_OF_SIX)
    CatalogueFile.objects.update(received_at=F("received_at") - timedelta(days=60))
    run_job("catalogue-files")
    assert (CatalogueFile.objects.count(), CataloguePiece.objects.count()) == (2, 2)

    publish(press(page, "Change answers"), **BOTTLE, since="start")
    assert offers() == ["126.00 EUR included"]


@pytest.mark.parametrize("is_reloaded", [True, False])
def test_a_preview_is_read_again_if_the_merchants_settings_have_changed(operator, shop, is_reloaded):
    preview = upload(operator, RIOJA)
    CatalogueSettings.objects.update(unit="cents")
    page = reload(preview) if is_reloaded else press(preview, "Publish prices")
    assert (labels.READ_AGAIN in page.text, "$0.14" in page.text) == (True, True)
    assert CatalogueFile.objects.get().is_draft
    assert labels.READ_AGAIN not in reload(page).text


def test_a_preview_that_waited_while_the_last_list_was_corrected_becomes_the_last_list(operator):
    page = publish(upload(operator, RIOJA, name="may.csv"), **IN_EUROS_WITH_TAX)
    june = upload(operator, RIOJA.replace(b"14", b"15"), name="june.csv")
    publish(press(page, "Change answers"), currency="GBP")
    june = reload(june)
    assert "£15.00" in june.text

    page = publish(june)
    assert "Changes in june.csv" in page.text
    publish(press(page, "Change answers"), tax="excluded", since="start")
    assert offers() == ["15.00 GBP excluded"]


WHITES = csv("Falk Riesling 2020,9", "Calmot Chablis 2020,25", head="Wine,Price")
REDS = csv("Marten Rioja 2018,14", "Hollin Barolo 2019,60", head="Wine,Price")


def test_a_changed_answer_leaves_no_price_of_another_part_online(operator):
    publish(upload(operator, WHITES), **IN_EUROS_WITH_TAX)
    page = publish(upload(operator, REDS), short_files="parts")
    publish(press(page, "Change answers"), currency="GBP", since="start")
    assert offers() == ["14.00 GBP included", "60.00 GBP included"]

    publish(upload(operator, WHITES))
    assert offers() == [f"{price}.00 GBP included" for price in (9, 14, 25, 60)]


def test_calling_a_file_a_part_brings_back_no_price_from_before_a_correction(operator, shop):
    taken(shop, WHITES)
    taken(shop, REDS, hours=24)
    publish(press(operator.get("/shops/merchants/mch_1"), "Change answers"), currency="GBP", since="start")
    operator.post("/shops/merchants/mch_1", {"act": "parts"})
    assert offers() == ["14.00 GBP included", "60.00 GBP included"]


@pytest.mark.parametrize(("first", "second", "count"), [("parts", "whole", 2), ("whole", "parts", 4)])
def test_whole_list_or_part_can_be_changed(operator, first, second, count):
    publish(upload(operator, WHITES), **IN_EUROS_WITH_TAX)
    page = publish(upload(operator, REDS), short_files=first)
    publish(press(page, "Change answers"), short_files=second)
    assert offers() == ["14.00 EUR included", "60.00 EUR included"]
    publish(upload(operator, WHITES))
    assert len(offers()) == count


def test_a_preview_is_not_published_after_a_newer_list(operator, shop):
    preview = press(upload(operator, CASE_OF_SIX), "Show offers", **CASE)
    newer = taken(shop, csv("Clos Neuf Rouge 2016,25.00", head="Wine,Price"))
    CatalogueFile.objects.filter(pk=newer.pk).update(as_of=timezone.now())
    assert "A newer list" in press(preview, "Publish prices").text
    assert CatalogueSettings.objects.get().chosen_columns == {}


@pytest.mark.parametrize(
    "progress",
    [
        lambda file: None,
        lambda file: importer.run(file_id=file.pk, now=timezone.now(), seconds=0),
        lambda file: import_queued(),
    ],
    ids=["waiting", "running", "imported"],
)
@pytest.mark.parametrize(("first", "second", "price"), [(CASE, BOTTLE, "120.00"), (BOTTLE, CASE, "20.00")])
def test_for_a_sent_list_a_second_answer_from_the_first_page_counts(operator, shop, progress, first, second, price):
    address, guess = open_choice(operator, taken(shop, CASE_OF_SIX))
    publish_choice(operator, address, guess | first)
    progress(CatalogueFile.objects.latest("pk"))
    publish_choice(operator, address, guess | second)
    import_queued()
    assert offers() == [f"{price} USD included"]


def test_the_answer_about_cases_stays_if_a_column_is_still_open(operator, shop):
    rivals = csv("Hollin Barolo 2019,6,240,300", head="Wine,Pack,Trade price,Shop price")
    address, columns = open_choice(operator, taken(shop, rivals))
    page = operator.post(address, columns | CASE | {"sheet0-column_3": "?"})
    assert labels.ANSWERS_MISSING in page.text
    assert re.search(r'name="sheet0-unit" value="case"[^>]*checked', page.text)


def test_sending_the_first_page_again_without_an_answer_keeps_the_answer(operator, shop):
    address, guess = open_choice(operator, taken(shop, CASE_OF_SIX))
    publish_choice(operator, address, guess | CASE)
    import_queued()
    assert find_form(operator.get(address, follow=True), "Show offers").values["sheet0-unit"] == ["case"]
    assert labels.UNCHANGED in operator.post(address, guess, follow=True).text
    import_queued()
    assert offers() == ["20.00 USD included"]
