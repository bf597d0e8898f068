"""Reports name each column and sheet, and operators choose the columns that are unclear."""

import json
from io import StringIO

import pytest
from django.core.management import CommandError, call_command
from django.urls import reverse

from pricing.catalogues.reports import report
from pricing.labels import CHOOSE_ANSWER, CHOOSE_KIND
from pricing.merchants import labels
from pricing.models import AnyOffer, CatalogueFile, CatalogueSettings, Wine
from tests.helpers.catalogues.columns import RIGHTS, open_choice, open_questions, publish_choice
from tests.helpers.catalogues.importing import csv, go_on, prices, received, shelf, taken
from tests.helpers.catalogues.reading import workbook
from tests.helpers.catalogues.uploading import import_queued, press, publish, reload
from tests.helpers.pricing.admin import staff

pytestmark = pytest.mark.django_db(transaction=True)
UNCLEAR = "Wine,Vintage,Size,Bottles per case,Price USD,Shelf"


def unclear(price):
    return csv(f"Cuvée 1,2019,75cl,6,{price},A3", head=UNCLEAR)


@pytest.mark.slow
def test_an_unclear_file_waits_for_a_choice_which_is_remembered(client, merchant):
    shelf(1)
    file = taken(merchant, unclear(20), take_broken=True)
    assert (file.status, prices()) == ("refused", {})
    assert file.error.startswith("Is “Price USD” the price of one bottle, or of all bottles in “Bottles per case”?")
    staff(client, *RIGHTS)
    address, guess = open_choice(client, file)
    report_page = client.get(reverse("admin:pricing_cataloguefile_change", args=[file.pk]))
    assert reverse("list-answers", args=[file.pk]) in report_page.text
    assert list(guess.values()) == ["included", "title", "vintage", "size", "pack", "price"]
    wrong = client.post(address, guess | {"sheet0-column_4": "size"}).content.decode()
    assert "Choose the column with the price." in wrong
    assert "Choose “Bottle size” for only one column." in wrong
    publish_choice(client, address, guess | {"sheet0-column_4": "bottle_price"})
    assert go_on(CatalogueFile.objects.latest("pk")).status == "done"
    assert prices() == {"wn_1": "20.00"}
    assert "chosen_columns" not in taken(merchant, unclear(21), hours=24).settings.file
    assert prices() == {"wn_1": "21.00"}
    # An older file's page corrects the newest list.
    publish_choice(client, address, guess | {"sheet0-unit": "case", "since": "start"})
    go_on(CatalogueFile.objects.latest("pk"), hours=24)
    assert list(AnyOffer.objects.filter(withdrawn_at=None).values_list("case_price", flat=True)) == [21]


@pytest.mark.slow
def test_a_choice_corrects_an_imported_file_and_the_setting_that_caused_it(client, merchant):
    shelf(1)
    data = csv("a,Cuvée 1,2019,75cl,15,20", head="Nr,Wine,Vintage,Size,Trade USD,Shop USD")
    file = taken(merchant, data, columns={"price": "Trade USD", "source_id": "Nr"})
    assert prices() == {"wn_1": "15.00"}
    staff(client, *RIGHTS)
    address, guess = open_choice(client, file)
    publish_choice(client, address, guess | {"sheet0-column_4": "", "sheet0-column_5": "price"})
    go_on(CatalogueFile.objects.latest("pk"))
    assert prices() == {"wn_1": "20.00"}
    assert CatalogueSettings.objects.get().columns == {"source_id": "Nr"}


@pytest.mark.slow
def test_choosing_needs_the_right_to_change_settings(client, merchant):
    file = taken(merchant, unclear(20))
    staff(client, *RIGHTS[:2])
    assert open_questions(client, file).status_code == 403
    assert CatalogueFile.objects.count() == 1


@pytest.mark.expensive
def test_the_report_names_sheets_columns_and_the_sheet_of_a_rejected_row(merchant):
    shelf(2)
    head = ["Wine", "Vintage", "Size", "Price USD", "Shelf"]
    first, second = [head, ["Cuvée 1", 2019, "75cl", 20, "A"]], [head, ["Cuvée 2", 2019, "75cl", "ask Bob", "B"]]
    file = taken(merchant, workbook(first, [["Thank you"]], second))
    shown = report.as_json(file)
    assert [(each["name"], each["rows"], bool(each["skipped"])) for each in shown["sheets"]] == [
        *(("Sheet 0", 1, False), ("Sheet 1", 0, True), ("Sheet 2", 1, False))
    ]
    assert shown["sheets"][0]["columns"][-2:] == [
        {"name": "Price USD", "used_as": "price"},
        {"name": "Shelf", "used_as": None},
    ]
    assert [(each["sheet"], each["line"]) for each in shown["rejections"] + shown["problems"]] == [("Sheet 2", 2)] * 2
    assert {"Sheet “Sheet 1”:", "    Size: Bottle size", "    Not used: Shelf"} <= set(report.as_lines(file))


@pytest.mark.slow
def test_a_dry_run_names_the_columns_and_the_question(merchant, tmp_path):
    (path := tmp_path / "list.csv").write_bytes(unclear(20))
    with pytest.raises(CommandError, match="Nothing was imported"):
        call_command("import_catalogue", merchant.pk, str(path), "--dry-run", "--json", stdout=(out := StringIO()))
    [sheet] = json.loads(out.getvalue())["sheets"]
    assert (len(sheet["questions"]), sheet["columns"][3]["used_as"]) == (1, "pack")


@pytest.mark.slow
def test_the_cheapest_lot_in_stock_is_the_offer_until_it_is_gone(merchant):
    shelf(1)

    def lots(*each):
        return csv(*(f"Cuvée 1,2019,75cl,{lot}" for lot in each), head="Wine,Vintage,Size,Price USD,Stock")

    taken(merchant, lots("30,2", "19,0", "25,6", "20,1"))
    assert prices() == {"wn_1": "20.00"}
    taken(merchant, lots("25,6", "30,2"), hours=24)
    assert prices() == {"wn_1": "25.00"}
    taken(merchant, lots("30,2"), hours=48)
    assert prices() == {"wn_1": "30.00"}
    taken(merchant, lots("30,2", "22,1"), hours=72)
    taken(merchant, lots("30,2"), hours=96)
    assert prices() == {"wn_1": "30.00"}


def import_wines(path, data, *options):
    path.write_bytes(data)
    call_command("import_wines", str(path), *options, stdout=(out := StringIO()))
    return out.getvalue()


@pytest.mark.slow
def test_a_table_of_wines_keeps_codes_and_reads_every_sheet(tmp_path):
    head = ["Vino", "Cantina", "Vendemmia", "LWIN", "Codice a barre", "Scaffale"]
    data = workbook(
        [head, ["Vigna Uno", "Podere Essai", 2019, "9900051", "4006381333931", "A"]],
        [head, ["Vigna Due", "Podere Essai", 2020, "", "123"]],
    )
    shown = import_wines(tmp_path / "wines.xlsx", data)
    assert list(Wine.objects.order_by("vintage").values_list("vintage", "lwin", "gtin")) == [
        *((2019, "9900051", "04006381333931"), (2020, "", ""))
    ]
    assert "Sheet “Sheet 1”, row 2: “123” is not a valid bar code" in shown
    assert "Sheet “Sheet 0”: Columns not used: Scaffale." in shown


def test_a_table_of_wines_with_an_unclear_column_adds_nothing_until_it_is_named(tmp_path):
    data = csv("Vigna Uno,Podere Essai,2019,2021", head="Name,Producer,Harvest,Shipped")
    with pytest.raises(CommandError, match="--column 'Shipped=vintage' or --column 'Shipped=unused'"):
        import_wines(tmp_path / "wines.csv", data)
    assert not Wine.objects.exists()
    import_wines(tmp_path / "wines.csv", data, "--column", "Shipped=unused")
    assert Wine.objects.get().vintage == 2019


@pytest.mark.slow
def test_a_column_in_question_has_no_guess_selected_and_has_to_be_answered(client, merchant):
    shelf(1)
    file = taken(merchant, csv("Cuvée 1,2019,15,20", head="Wine,Vintage,Trade price USD,Shop price USD"))
    staff(client, *RIGHTS)
    page = open_questions(client, file)
    assert ("$15.00" in page.text, "$20.00" in page.text) == (False, False)
    assert press(page, "Show offers", act="publish", tax="included").text.count(CHOOSE_KIND) == 2
    assert CatalogueFile.objects.latest("pk").is_draft

    publish(page, tax="included", **{"sheet0-column_2": "", "sheet0-column_3": "price"})
    assert prices() == {"wn_1": "20.00"}


@pytest.mark.slow
def test_a_sheet_in_question_is_neither_imported_nor_left_out_without_an_answer(client, merchant):
    shelf(1)
    head = ["Wine", "Vintage", "Price USD"]
    file = taken(merchant, workbook([head, ["Cuvée 1", 2019, 20]], [head, ["Cuvée 1", 2019, 15]]))
    staff(client, *RIGHTS)
    page = open_questions(client, file)
    assert CHOOSE_ANSWER in press(page, "Show offers", act="publish", tax="included").text
    assert CatalogueFile.objects.latest("pk").is_draft

    publish(page, tax="included", **{"sheet1-verdict": "no"})
    assert prices() == {"wn_1": "20.00"}


def answer(page, unit):
    return press(page, "Show offers", tax="included", **{"sheet0-unit": unit})


@pytest.mark.slow
@pytest.mark.parametrize("is_imported", [True, False], ids=["imported again", "waiting for a worker"])
def test_a_stale_page_saves_nothing_and_says_that_it_would_replace_answers(client, merchant, is_imported):
    shelf(1)
    file = taken(merchant, unclear(120))
    staff(client, *RIGHTS)
    stale = open_questions(client, file)
    press(answer(open_questions(client, file), "case"), "Publish prices")
    if is_imported:
        import_queued()
    saved = CatalogueSettings.objects.values().get()

    page = answer(stale, "bottle")
    assert CatalogueSettings.objects.values().get() == saved
    assert labels.REPLACES_ANSWERS in page.text

    publish(page)
    assert prices() == {"wn_1": "120.00"}


@pytest.mark.slow
def test_a_stale_page_may_send_the_answers_that_are_already_saved(client, merchant):
    file = taken(merchant, unclear(120))
    staff(client, *RIGHTS)
    stale = open_questions(client, file)
    publish(answer(open_questions(client, file), "case"))
    assert labels.UNCHANGED in answer(stale, "case").text


@pytest.mark.slow
@pytest.mark.parametrize("is_imported", [True, False], ids=["imported", "waiting for a worker"])
def test_answers_move_to_a_list_that_arrives_while_the_operator_gives_them(client, merchant, is_imported):
    shelf(2)
    data = csv("Cuvée 1,2019,75cl,6,120", "Cuvée 2,2019,75cl,1,30", head="Wine,Vintage,Size,Pack,Price USD")
    staff(client, *RIGHTS)
    preview = answer(open_questions(client, taken(merchant, data)), "case")
    received(merchant, data.replace(b"120", b"126"), hours=1, send=True)
    if is_imported:
        import_queued()

    page = press(preview, "Publish prices")
    assert labels.MOVED_TO_NEWER_LIST in page.text
    publish(page)
    assert list(AnyOffer.objects.exclude(terms="").values_list("case_price", flat=True)) == [126]


@pytest.mark.slow
def test_the_page_says_when_no_worker_imports_the_list_with_the_saved_columns(client, merchant):
    shelf(1)
    file = taken(merchant, unclear(120))
    staff(client, *RIGHTS)
    waiting = press(answer(open_questions(client, file), "case"), "Publish prices")
    assert "No worker is running" in waiting.text
    go_on(CatalogueFile.objects.latest("pk"))
    assert "No worker is running" not in reload(waiting).text
