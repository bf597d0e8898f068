"""An uploaded list shows its offers and all its questions, and changes nothing until it is published."""

import io

import openpyxl
import pytest

from jobs.processes import registry
from jobs.testing import run_pending
from pricing.labels import CHOOSE_ANSWER, CHOOSE_KIND
from pricing.merchants import labels
from pricing.models import CatalogueFile, CatalogueSettings, Listing, Merchant, PriceSource
from pricing.previews import drafts
from tests.helpers.catalogues.importing import csv
from tests.helpers.catalogues.reading import workbook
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
from tests.helpers.pricing.admin import staff

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
PLAIN = csv("Marten Rioja 2018,14.00", "Hollin Barolo 2019,60.00", head="Wine,Price")
CLEAR = csv("Marten Rioja 2018,14.00", "Hollin Barolo 2019,60.00", head="Wine,Price incl. VAT (EUR)")
RIVALS = csv(
    "Marten Rioja 2018,1,10.00,14.00", "Hollin Barolo 2019,6,45.00,60.00", head="Wine,Pack,Trade price,Shop price"
)


@pytest.fixture
def operator(client):
    return sign_in(client)


def test_a_clear_list_needs_no_answer_and_is_online_only_after_the_operator_agrees(operator):
    preview = upload(operator, CLEAR)
    import_queued()
    assert all(text in preview.text for text in ("€14.00", "The cheapest.", "€60.00", "The dearest."))
    assert (offers(), Listing.objects.count()) == ([], 0)

    publish(preview)
    assert offers() == ["14.00 EUR included", "60.00 EUR included"]
    assert CatalogueSettings.objects.get().chosen_columns == {}
    assert "Cave Essai" in operator.get("/shops").text


def test_all_questions_are_on_one_page_and_none_has_an_answer_selected(operator):
    preview = upload(operator, RIVALS)
    sent = find_form(preview, "Show offers").values
    assert (sent["currency"], sent["sheet0-column_2"], sent["sheet0-column_3"]) == ([""], ["?"], ["?"])
    assert {"tax", "sheet0-unit"}.isdisjoint(sent)
    assert "Publish prices" not in preview.text
    assert "efused" not in preview.text

    unanswered = press(preview, "Show offers", act="publish")
    assert (unanswered.text.count(CHOOSE_KIND), unanswered.text.count(CHOOSE_ANSWER)) == (2, 2)

    columns = {"sheet0-column_2": "", "sheet0-column_3": "price", "sheet0-unit": "case"}
    publish(preview, currency="EUR", tax="excluded", **columns)
    assert offers() == ["10.00 EUR excluded", "14.00 EUR excluded"]


def test_the_next_list_asks_nothing_again(operator):
    columns = {"sheet0-column_2": "", "sheet0-column_3": "price", "sheet0-unit": "bottle"}
    publish(upload(operator, RIVALS), **IN_EUROS_WITH_TAX, **columns)
    publish(upload(operator, RIVALS.replace(b"60.00", b"55.00"), merchant="Cave  Essai"))
    assert (offers(), Merchant.objects.count()) == (["14.00 EUR included", "55.00 EUR included"], 1)


def test_a_column_that_nobody_was_asked_about_can_raise_a_question_later(operator):
    head = "Wine,Type,Pack,Price"
    first = csv("Marten Rioja 2018,Bottle,1,14.00", "Hollin Barolo 2019,Bottle,6,60.00", head=head)
    publish(upload(operator, first), **IN_EUROS_WITH_TAX, **{"sheet0-unit": "bottle"})
    preview = upload(operator, first + b"Falk Riesling 2020,Magnum,1,40.00\n")
    assert "about the bottle size?" in preview.text
    assert "Publish prices" not in preview.text


def test_without_an_answer_for_cases_only_their_rows_wait(operator):
    data = csv("Marten Rioja 2018,1,14.00", "Hollin Barolo 2019,6,60.00", head="Wine,Pack,Price incl. VAT (EUR)")
    page = publish(press(upload(operator, data), "Show offers"))
    assert offers() == ["14.00 EUR included"]
    assert "Needs an answer" in operator.get("/shops").text

    publish(press(page, "Answer question"), **{"sheet0-unit": "bottle"})
    assert offers() == ["14.00 EUR included", "60.00 EUR included"]
    assert "Needs an answer" not in operator.get("/shops").text


def test_an_answer_that_the_preview_has_not_shown_is_not_published(operator):
    preview = press(upload(operator, PLAIN), "Show offers", **IN_EUROS_WITH_TAX)
    changed = press(preview, "Publish prices", currency="GBP")
    assert ("£14.00" in changed.text, CatalogueFile.objects.get().is_draft) == (True, True)

    assert "€14.00" in press(preview, "Publish prices").text  # from a second tab, which still shows euros
    assert (CatalogueFile.objects.get().is_draft, CatalogueSettings.objects.get().currency) == (True, "")


def test_we_ask_how_prices_are_written_if_they_do_not_show_it(operator):
    data = b"Wine;Price incl. VAT (EUR)\nHollin Barolo 2019;1,250\n"
    publish(upload(operator, data), decimal_sign=".")
    assert offers() == ["1250.00 EUR included"]


def test_a_list_whose_columns_we_do_not_know_asks_for_them(operator):
    data = csv("Marten Rioja 2018,14,3", "Hollin Barolo 2019,60,4", head="Wine,Taler,Fass")
    preview = press(upload(operator, data), "Show offers", **{"sheet0-column_1": "price"})
    publish(preview, **IN_EUROS_WITH_TAX)
    assert offers() == ["14.00 EUR included", "60.00 EUR included"]


def test_a_feed_in_xml_is_published_although_it_has_no_sheet(operator):
    item = "<g:id>1</g:id><title>Marten Rioja 2018</title><g:price>14.00 EUR</g:price>"
    feed = f'<rss xmlns:g="http://base.google.com/ns/1.0"><channel><item>{item}</item></channel></rss>'
    page = publish(upload(operator, feed.encode(), name="feed.xml"), tax="included")
    assert offers() == ["14.00 EUR included"]

    publish(press(page, "Change answers"), tax="excluded")
    assert offers() == ["14.00 EUR excluded"]


def test_a_shops_export_keeps_its_several_columns_of_one_kind(operator):
    head = "ID,Type,Name,Regular price,Attribute 1 name,Attribute 1 value(s)"
    publish(upload(operator, csv("7,simple,Marten Rioja 2018,30,Size,1.5L", head=head)), **IN_EUROS_WITH_TAX)
    assert (offers(), Listing.objects.get().size_ml) == (["30.00 EUR included"], 1500)


def test_a_sheet_that_repeats_another_needs_a_decision(operator):
    head = ["Wine", "Price incl. VAT (EUR)"]
    data = workbook([head, ["Marten Rioja 2018", 14]], [head, ["Marten Rioja 2018", 9]])
    preview = upload(operator, data, name="list.xlsx")
    assert CHOOSE_ANSWER in press(preview, "Show offers").text
    publish(preview, **{"sheet1-verdict": "no"})
    assert offers() == ["14.00 EUR included"]


def test_a_sheet_that_was_left_out_does_not_return_unasked_under_another_name(operator):
    head = ["Wine", "Price incl. VAT (EUR)"]
    retail, trade = [head, ["Marten Rioja 2018", 14]], [head, ["Hollin Barolo 2019", 30]]
    publish(upload(operator, workbook(retail, trade), name="may.xlsx"), **{"sheet1-is_read": []})
    assert "Publish prices" in upload(operator, workbook(retail, trade, retail[:1]), name="same.xlsx").text

    renamed = openpyxl.load_workbook(io.BytesIO(workbook(retail, trade)))
    renamed["Sheet 1"].title = "Trade June"
    renamed.save(june := io.BytesIO())
    preview = upload(operator, june.getvalue(), name="june.xlsx")
    assert "Publish prices" not in preview.text
    publish(preview, **{"sheet1-verdict": "no"})
    assert offers() == ["14.00 EUR included"]


@pytest.mark.parametrize(("first", "second", "count"), [("no", "yes", 3), ("yes", "no", 2)])
def test_the_decision_about_a_sheet_counts_also_from_the_page_that_first_asked(operator, first, second, count):
    rows = [["Wine", "Price incl. VAT (EUR)"], ["Marten Rioja 2018", 14], ["Hollin Barolo 2019", 60]]
    preview = upload(operator, workbook(rows, [*rows, ["Falk Riesling 2020", 9]]), name="list.xlsx")
    press(preview, "Show offers", **{"sheet1-verdict": first})
    publish(preview, **{"sheet1-verdict": second})
    assert len(offers()) == count


@pytest.mark.parametrize(
    ("data", "message"),
    [
        (b"%PDF-1.7\n\x00\x01", "PDF"),
        (b"", labels.EMPTY_FILE),
        (workbook([]), "The file is empty"),
        (b"Wine,Price\n", "no readable rows"),
        (b"Dear Ann\nhere is our list\n", "Missing columns"),
        (PLAIN * 100, "more than 5,000 bytes"),
    ],
    ids=["PDF", "no bytes", "empty sheet", "only a header", "a letter", "too large"],
)
def test_a_bad_file_gets_a_message_and_leaves_nothing(operator, settings, data, message):
    settings.CATALOGUE_MAX_BYTES = 5_000
    assert message in upload(operator, data).text
    assert (Merchant.objects.count(), CatalogueFile.objects.count()) == (0, 0)


def test_the_same_file_again_leads_to_its_preview_with_the_answers(operator):
    press(upload(operator, PLAIN), "Show offers", **IN_EUROS_WITH_TAX)
    publish(upload(operator, PLAIN))
    assert (len(offers()), CatalogueFile.objects.count()) == (2, 1)


def test_a_bad_file_leaves_the_earlier_preview(operator):
    preview = upload(operator, CLEAR)
    upload(operator, b"%PDF-1.7\n\x00\x01")
    publish(preview)
    assert len(offers()) == 2


def test_another_merchants_list_is_made_plain_and_can_be_discarded(operator):
    publish(upload(operator, CLEAR))
    preview = upload(operator, csv("Falk Riesling 2020,9.00", "Aldaro Pauillac 2016,80.00", head="Wine,Price"))
    assert "Is this a list of Cave Essai?" in preview.text
    assert "Publish prices" not in preview.text

    press(preview, "Discard preview")
    assert (len(offers()), CatalogueFile.objects.count(), CatalogueSettings.objects.get().tax) == (2, 1, "")


@pytest.mark.parametrize(("answer", "count"), [("whole", 1), ("parts", 2)])
def test_a_much_shorter_list_is_asked_about_before_it_ends_offers(operator, answer, count):
    publish(upload(operator, CLEAR))
    publish(upload(operator, CLEAR.replace(b"Marten Rioja 2018,14.00\n", b"")), short_files=answer)
    assert len(offers()) == count


def test_discarding_a_first_list_removes_its_merchant_also_after_a_second_upload(operator):
    first = upload(operator, PLAIN)
    press(upload(operator, CLEAR), "Discard preview")
    assert Merchant.objects.count() == 0
    assert labels.PREVIEW_GONE in reload(first).text


def test_a_worker_reads_a_long_file(operator, monkeypatch):
    monkeypatch.setattr(drafts, "SECONDS_IN_REQUEST", -1)
    page = upload(operator, CLEAR)
    assert 'id="progress"' in page.text
    run_pending()
    publish(reload(page))
    assert len(offers()) == 2


@pytest.mark.parametrize("has_worker", [True, False])
def test_the_pages_that_wait_say_so_if_no_worker_is_running(operator, monkeypatch, has_worker):
    if has_worker:
        registry.register_process("worker", "host:1")
    importing = press(upload(operator, CLEAR), "Publish prices")
    monkeypatch.setattr(drafts, "BYTES_IN_REQUEST", 0)
    for page in (importing, upload(operator, PLAIN)):
        assert ("No worker is running" in page.text) is not has_worker


def test_a_long_file_that_is_bad_gets_its_message_on_the_page_that_waits(operator, monkeypatch):
    monkeypatch.setattr(drafts, "BYTES_IN_REQUEST", 0)
    page = upload(operator, b"%PDF-1.7\n\x00\x01")
    run_pending()
    assert "PDF" in reload(page).text
    press(reload(page), "Discard preview")
    assert Merchant.objects.count() == 0


def test_a_followed_shop_takes_no_upload(operator):
    shop = Merchant.objects.create(pk="mch_1", name="Cave Essai")
    PriceSource.objects.create(address="https://shop.example", merchant=shop, kind=PriceSource.Kind.SHOPIFY)
    assert "its prices come from its site" in upload(operator, CLEAR).text


def test_uploading_needs_its_rights(client):
    assert upload(staff(client, "add_cataloguefile"), CLEAR).status_code == 403
    operator = staff(client, "add_cataloguefile", "change_cataloguesettings")
    assert labels.MAY_NOT_ADD_MERCHANT in upload(operator, CLEAR).text
