"""Only an operator's own answer says whether a plain price is for a bottle or its case."""

import re

import pytest
from django.urls import reverse

from jobs.testing import run_job
from pricing.catalogues.readers.building import builder
from pricing.models import AnyOffer, CatalogueFile, CatalogueSettings, Merchant
from pricing.previews.open_questions import find_open_questions
from tests.helpers.catalogues.columns import RIGHTS, open_choice, open_questions, publish_choice
from tests.helpers.catalogues.importing import at, csv, go_on, taken
from tests.helpers.catalogues.reading import workbook
from tests.helpers.catalogues.uploading import press
from tests.helpers.pictures.shop import Shop
from tests.helpers.pricing.admin import staff
from tests.helpers.sources.following import preview

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
HEAD = "Wine,Vintage,Pack,Price"
PACKS = csv("Marten Rioja,2018,1,14.00", "Hollin Barolo,2019,6,60.00", head=HEAD)
BOTTLE, CASE = {"sheet0-unit": "bottle"}, {"sheet0-unit": "case"}
ROWS_WAIT = "Without an answer, rows with a case get no offer."
NO_ANSWER = {"unanswered": {"price": "price"}}


@pytest.fixture
def shop():
    return Merchant.objects.create(pk="mch_1", name="Cave Essai", currency="USD", tax="included", default_size_ml=750)


@pytest.fixture
def operator(client):
    return staff(client, "change_pricesource", *RIGHTS)


def prices():
    return sorted(AnyOffer.objects.filter(withdrawn_at=None).values_list("price_usd", flat=True))


def save(operator, changes):
    """Answers for the last file and imports it. Returns whether its preview said that rows wait."""
    address, guess = open_choice(operator, CatalogueFile.objects.latest("pk"))
    page = publish_choice(operator, address, guess | changes).text
    assert go_on(CatalogueFile.objects.latest("pk")).status == "done"
    return ROWS_WAIT in page


def list_buttons(page):
    """Returns whether each answer to “bottle or case?” is selected."""
    return ["checked" in button for button in re.findall(r'<input type="radio" name="sheet0-unit"[^>]*>', page)]


def forget_unit_question(file):
    """Stores the sheet as 0.13.0 did."""
    del file.sheets[0]["unit_question"]
    file.save()


@pytest.mark.parametrize("change", [None, forget_unit_question])
def test_the_page_selects_no_answer_and_shows_a_row_under_both(shop, operator, change):
    file = taken(shop, PACKS)
    if change:
        change(file)
    page = open_questions(operator, file).text
    assert list_buttons(page) == [False, False]
    assert re.findall(r"We would publish (\S+) a bottle", page) == ["$60.00", "$10.00"]
    assert page.count("the price of one bottle, or of all bottles in “Pack”?") == 1


@pytest.mark.parametrize(("answer", "price"), [(BOTTLE, 60), (CASE, 10)])
def test_saving_without_an_answer_leaves_the_cases_waiting_until_there_is_one(shop, operator, answer, price):
    taken(shop, PACKS)
    for _ in range(2):
        assert (save(operator, {}), prices()) == (True, [14])
    [condition] = find_open_questions(at(1))
    assert "Unclear rows without an offer: 1 of 2." in condition.summary

    assert (save(operator, answer), prices()) == (False, sorted([14, price]))
    assert (save(operator, {}), prices()) == (False, sorted([14, price]))
    assert list(find_open_questions(at(1))) == []


def test_showing_the_offers_keeps_the_answer(shop, operator):
    file = taken(shop, PACKS)
    forget_unit_question(file)
    address, guess = open_choice(operator, file)
    assert list_buttons(operator.post(address, guess | CASE, follow=True).text) == [False, True]


def test_an_answer_of_an_earlier_release_stays_also_for_a_renamed_sheet(shop, operator):
    file = taken(shop, PACKS, chosen_columns={"March": {"price": "price"}})
    assert list_buttons(open_questions(operator, file).text) == [False, True]
    assert (save(operator, {}), prices()) == (False, [10, 14])


@pytest.mark.parametrize(
    "earlier",
    [
        {"chosen_columns": {"": {"price": "price"}}, "columns": {"price": "Price"}},
        {"chosen_columns": {"March": {"price": "price"}, "April": {}}, "sheet_answers": {"April": NO_ANSWER}},
    ],
    ids=["overruled by a setting", "not for all sheets"],
)
def test_saving_does_not_revive_an_answer_that_did_not_count(shop, operator, earlier):
    taken(shop, PACKS, **earlier)
    assert (save(operator, {}), prices()) == (True, [14])


def test_saving_a_list_without_cases_gives_no_answer_for_later_ones(shop, operator):
    taken(shop, csv("Marten Rioja,2018,1,14.00", head="Wine,Vintage,Pack,Price"))
    assert save(operator, {}) is False
    assert (taken(shop, PACKS, hours=24).status, prices()) == ("done", [14])


@pytest.mark.parametrize(("answer", "offers"), [(BOTTLE, [14]), (CASE, [10, 14])])
def test_a_title_that_a_heading_contradicts_gives_no_answer_for_the_rows_below_that(shop, operator, answer, offers):
    rows = ("Wine,Pack,Price", "Marten Rioja 2018,6,14.00", "Cases of 6,,", "Hollin Barolo 2019,6,60.00")
    file = taken(shop, csv(*rows, head="All prices per bottle,,"))
    assert re.findall(r"We would publish (\S+) a bottle", open_questions(operator, file).text) == ["$10.00"]
    assert (save(operator, {}), prices()) == (True, [14])
    for changes in (answer, {}):
        assert (save(operator, changes), prices()) == (False, offers)


def test_changing_the_column_to_a_price_per_bottle_is_the_answer_one_bottle(shop, operator):
    taken(shop, csv("Marten Rioja,2018,6,84.00", "Cases of 6,,,", "Hollin Barolo,2019,6,60.00", head=HEAD))
    assert (save(operator, CASE), prices()) == (False, [10, 14])
    for changes in ({"sheet0-column_3": "bottle_price"}, {}):
        assert (save(operator, changes), prices()) == (False, [84])


def test_a_renamed_sheet_does_not_take_the_title_of_a_sheet_without_an_answer(shop, operator):
    answers = {"Shop": {"unanswered": {"price": "bottle_price"}}}
    taken(shop, PACKS, chosen_columns={"Shop": {}, "Cases": {"price": "price"}}, sheet_answers=answers)
    assert prices() == [14]


def test_a_sheet_that_was_absent_for_a_while_keeps_its_columns(shop, operator):
    chosen = {"": {"wine": "title"}, "Sheet 0": {"wine": "title", "price": ""}}
    taken(shop, PACKS, chosen_columns=chosen, sheet_answers={"Sheet 0": {"unanswered": {"taler": "price"}}})
    save(operator, BOTTLE)
    taken(shop, workbook([["Wine", "Price", "Taler"], ["Falk Riesling 2020", 9, 15]]), hours=24)
    assert 15 in prices()


def test_an_answer_holds_for_later_sheets_although_an_earlier_one_had_none(shop, operator):
    taken(shop, PACKS, chosen_columns={"January": {}}, sheet_answers={"January": NO_ANSWER})
    assert save(operator, CASE) is False
    renamed = workbook([["Wine", "Vintage", "Pack", "Price"], ["Hollin Barolo", 2019, 6, 72]])
    taken(shop, renamed, hours=24)
    assert 12 in prices()


def test_an_upgrade_moves_the_marks_out_of_the_columns_and_no_case_is_divided_meanwhile(shop, operator):
    marked = {
        "": {"wine": "title", "UNANSWERED price": "price"},
        "March": {"price": "bottle_price", "ONE BOTTLE": "", "ABSENT SHEET": ""},
        "Notes": None,
    }
    taken(shop, csv("Marten Rioja,2018,1,14.00", head=HEAD))
    taken(shop, PACKS, hours=1, chosen_columns=marked)
    assert prices() == [14]

    run_job("sheet-answers")
    stored = CatalogueSettings.objects.get()
    assert stored.chosen_columns == {"": {"wine": "title"}, "March": {"price": "bottle_price"}, "Notes": None}
    assert stored.sheet_answers == {"": NO_ANSWER, "March": {"unit": "bottle", "is_absent": True}}
    assert CatalogueFile.objects.latest("pk").settings.sheet_answers == stored.sheet_answers
    assert (taken(shop, PACKS, hours=2).status, prices()) == ("done", [14])


def test_the_first_list_after_an_upgrade_ends_a_sale_price_that_we_had_divided(shop, monkeypatch):
    data = csv("b,Hollin Barolo 2019,6 x 75cl,360.00,54.00", head="SKU,Wine,Size,Price,Sale price per bottle")
    with monkeypatch.context() as earlier_release:
        earlier_release.setattr(builder, "check_sale", lambda row, *_: row)
        before = taken(shop, data)
    before.settings.reader = 0
    before.save()
    assert prices() == [9]
    taken(shop, data, hours=24)
    assert prices() == []


def test_choosing_the_column_for_the_pack_gives_no_answer(shop, operator):
    taken(shop, PACKS.replace(b"Pack", b"Bottles"))
    assert (save(operator, {"sheet0-column_2": "pack"}), prices()) == (True, [14])


@pytest.mark.parametrize(("kind", "answer"), [("bottle_price", CASE), ("case_price", BOTTLE)])
def test_an_answer_that_contradicts_the_column_is_not_saved(shop, operator, kind, answer):
    address, guess = open_choice(operator, taken(shop, PACKS))
    assert "disagree" in operator.post(address, guess | answer | {"sheet0-column_3": kind}).text
    assert CatalogueSettings.objects.get().chosen_columns == {}


def test_an_answer_that_repeats_the_column_is_saved(shop, operator):
    taken(shop, PACKS)
    assert (save(operator, BOTTLE | {"sheet0-column_3": "bottle_price"}), prices()) == (False, [14, 60])


def test_the_incident_counts_the_rows_that_have_lost_their_offers(shop):
    rows = ("a,Marten Rioja,2018,1,14.00", "b,Hollin Barolo,2019,6,60.00", "c,Falk Riesling,2020,6,ask Bob")
    data = csv(*rows, head="SKU,Wine,Vintage,Pack,Price")
    before = taken(shop, data, chosen_columns={"": {"price": "price"}})
    before.settings.reader = 0  # as if an older release had divided the prices without an answer
    before.save()
    for day in (1, 2):
        taken(shop, data, hours=24 * day, chosen_columns={})
        [condition] = find_open_questions(at(24 * day))
        assert ("Unclear rows without an offer: 2 of 3." in condition.summary, prices()) == (True, [14])


def test_a_preview_says_that_its_cases_wait_and_shows_them_after_the_answer(operator, settings):
    feed = Shop()
    settings.ALLOWED_PRIVATE_SERVERS = [feed.host]
    rows = [["Wine", "Pack", "Price USD"], ["Marten Rioja 2018", 1, 14], ["Hollin Barolo 2019", 6, 60]]
    source = preview(feed.shows("/feed", workbook(rows)))

    page = operator.get(reverse("followed-shop", args=[source.pk]), follow=True)
    page = press(page, "Show offers", name="Cave Essai", tax="included")
    assert (ROWS_WAIT in page.text, page.context["found"].counts.offers) == (True, 1)

    page = press(page, "Show offers", **BOTTLE)
    assert (ROWS_WAIT in page.text, page.context["found"].counts.offers) == (False, 2)
    assert "$60.00" in page.text
    feed.close()
