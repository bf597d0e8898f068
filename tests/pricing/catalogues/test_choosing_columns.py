"""Reports name each column and sheet, and operators choose the columns that are unclear."""

import json
from io import StringIO

import pytest
from django.core.management import CommandError, call_command
from django.urls import reverse

from pricing.catalogues.reports import report
from pricing.labels import CHOOSE_ANSWER, CHOOSE_KIND, COLUMNS_CHANGED_MEANWHILE
from pricing.models import AnyOffer, CatalogueFile, CatalogueSettings, Wine
from tests.helpers.catalogues.columns import RIGHTS, open_choice
from tests.helpers.catalogues.importing import csv, go_on, prices, shelf, taken
from tests.helpers.catalogues.reading import workbook
from tests.helpers.pages.forms import find_form, open_form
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
    assert address in client.get(reverse("admin:pricing_cataloguefile_change", args=[file.pk])).content.decode()
    assert list(guess.values()) == ["title", "vintage", "size", "pack", "price"]
    wrong = client.post(address, guess | {"sheet0-column_4": "size"}).content.decode()
    assert "Choose the column with the price." in wrong
    assert "Choose “Bottle size” for only one column." in wrong
    client.post(address, guess | {"sheet0-column_4": "bottle_price"})
    assert go_on(CatalogueFile.objects.latest("pk")).status == "done"
    assert prices() == {"wn_1": "20.00"}
    assert "chosen_columns" not in taken(merchant, unclear(21), hours=24).settings.file
    assert prices() == {"wn_1": "21.00"}
    client.post(address, guess | {"sheet0-unit": "case"})  # an older file's page corrects the newest list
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
    client.post(address, guess | {"sheet0-column_4": "", "sheet0-column_5": "price"})
    go_on(CatalogueFile.objects.latest("pk"))
    assert prices() == {"wn_1": "20.00"}
    assert CatalogueSettings.objects.get().columns == {"source_id": "Nr"}


@pytest.mark.slow
def test_choosing_needs_the_right_to_change_settings(client, merchant):
    file = taken(merchant, unclear(20))
    staff(client, *RIGHTS[:2])
    assert client.post(reverse("admin:pricing_cataloguefile_columns", args=[file.pk])).status_code == 403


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
    page = client.get(reverse("admin:pricing_cataloguefile_columns", args=[file.pk]))
    assert "Examples of what this choice would publish" not in page.text
    form = find_form(page, "Save columns")
    assert form.send(client).text.count(CHOOSE_KIND) == 2
    assert CatalogueFile.objects.count() == 1

    form.send(client, **{"sheet0-column_2": "", "sheet0-column_3": "price"})
    go_on(CatalogueFile.objects.latest("pk"))
    assert prices() == {"wn_1": "20.00"}


@pytest.mark.slow
def test_a_sheet_in_question_is_neither_imported_nor_left_out_without_an_answer(client, merchant):
    shelf(1)
    head = ["Wine", "Vintage", "Price USD"]
    file = taken(merchant, workbook([head, ["Cuvée 1", 2019, 20]], [head, ["Cuvée 1", 2019, 15]]))
    staff(client, *RIGHTS)
    form = find_form(client.get(reverse("admin:pricing_cataloguefile_columns", args=[file.pk])), "Save columns")
    assert CHOOSE_ANSWER in form.send(client).text
    assert CatalogueFile.objects.count() == 1

    form.send(client, **{"sheet1-verdict": "no"})
    go_on(CatalogueFile.objects.latest("pk"))
    assert prices() == {"wn_1": "20.00"}


def open_columns(client, file):
    return open_form(client, reverse("admin:pricing_cataloguefile_columns", args=[file.pk]), "Save columns")


@pytest.mark.slow
@pytest.mark.parametrize("is_imported", [True, False], ids=["imported again", "waiting for a worker"])
def test_a_stale_page_saves_nothing_and_shows_the_current_answers(client, merchant, is_imported):
    shelf(1)
    file = taken(merchant, unclear(120))
    staff(client, *RIGHTS)
    stale = open_columns(client, file)
    open_columns(client, file).send(client, **{"sheet0-unit": "case"})
    if is_imported:
        go_on(CatalogueFile.objects.latest("pk"))
    saved = CatalogueSettings.objects.values().get()

    page = stale.send(client, follow=True, **{"sheet0-unit": "bottle"})
    assert (CatalogueSettings.objects.values().get(), CatalogueFile.objects.count()) == (saved, 2)
    assert COLUMNS_CHANGED_MEANWHILE in page.text
    assert page.context["forms"][0]["unit"].value() == "case"

    find_form(page, "Save columns").send(client, **{"sheet0-unit": "bottle"})
    go_on(CatalogueFile.objects.latest("pk"))
    assert prices() == {"wn_1": "120.00"}


@pytest.mark.slow
def test_showing_the_offers_leaves_a_stale_page_stale(client, merchant):
    file = taken(merchant, unclear(120))
    staff(client, *RIGHTS)
    stale = open_columns(client, file)
    open_columns(client, file).send(client, **{"sheet0-unit": "case"})
    shown = stale.send(client, show="Show offers", **{"sheet0-unit": "bottle"})
    assert COLUMNS_CHANGED_MEANWHILE in find_form(shown, "Save columns").send(client, follow=True).text


@pytest.mark.slow
def test_a_stale_page_may_save_the_answers_that_are_already_saved(client, merchant):
    file = taken(merchant, unclear(120))
    staff(client, *RIGHTS)
    for form in (open_columns(client, file), open_columns(client, file)):
        page = form.send(client, follow=True, **{"sheet0-unit": "case"})
        assert "The columns were saved" in page.text


@pytest.mark.slow
def test_the_report_says_when_no_worker_imports_the_list_with_the_saved_columns(client, merchant):
    shelf(1)
    file = taken(merchant, unclear(120))
    staff(client, *RIGHTS)
    waiting = open_columns(client, file).send(client, follow=True, **{"sheet0-unit": "case"})
    assert "No worker is running" in waiting.text
    go_on(CatalogueFile.objects.latest("pk"))
    assert "No worker is running" not in client.get(waiting.request["PATH_INFO"]).text
