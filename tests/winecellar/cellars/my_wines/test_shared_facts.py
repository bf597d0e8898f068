"""A window belongs to a vintage, a value to a vintage and size, and name and match to the wine."""

from decimal import Decimal

import pytest
from django.utils import timezone

from alerts.models import Alert
from jobs.testing import run_job
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import DETAILS, accept, get, member, post, upload
from tests.helpers.cellars.my_wines.cast import note, page_of
from tests.helpers.cellars.my_wines.facts import HEADER, HOLLIN, row, sell, stored
from tests.helpers.searches import shops
from winecellar.cellars.bottles.forms import BottleForm
from winecellar.cellars.models import Bottle
from winecellar.cellars.my_wines.shared_facts import ESTIMATE, NAME, WINDOW, fill_gaps, list_corrections
from winecellar.cellars.valuation.values_now import list_values

slow = pytest.mark.slow


@pytest.mark.parametrize(
    ("fields", "gets_window", "gets_estimate"),
    [
        ({}, True, True),
        ({"quantity": 0, "on_order": 6}, True, True),
        ({"size_ml": 1500}, True, False),
        ({"vintage": 2019}, False, False),
        ({"quantity": 0}, False, False),
        ({"drink_until": 2030, "own_value": 1, "own_currency": "USD"}, False, False),
    ],
)
def test_a_gap_is_filled_from_the_same_vintage_or_bottling(fields, gets_window, gets_estimate):
    rows = [row(1, drink_from=2033, own_value=90, own_currency="EUR"), row(2, **fields)]
    windows = [(2, {"drink_from": 2033, "drink_until": None})] * gets_window
    estimates = [(2, {"own_value": 90, "own_currency": "EUR"})] * gets_estimate
    assert [(copy.row.pk, copy.values) for copy in fill_gaps(WINDOW, rows)] == windows
    assert [(copy.row.pk, copy.values) for copy in fill_gaps(ESTIMATE, rows)] == estimates


@pytest.mark.parametrize(
    ("first", "second", "shared"),
    [
        ({"quantity": 0}, {}, [WINDOW]),
        ({"vintage": None, "non_vintage": True}, {"vintage": None, "non_vintage": True}, [ESTIMATE]),
        ({"vintage": None}, {"vintage": None}, []),
    ],
    ids=["finished", "non-vintage", "unknown year"],
)
def test_an_old_value_and_a_window_without_a_year_are_not_passed_on(first, second, shared):
    rows = [row(1, drink_from=2033, own_value=90, own_currency="EUR", **first), row(2, **second)]
    assert [fact for fact in (WINDOW, ESTIMATE) if list(fill_gaps(fact, rows))] == shared


def test_a_year_in_a_corrected_name_does_not_reach_other_vintages():
    corrections = list_corrections(row(1, name=f"{HOLLIN} 2018"), [NAME], [row(2, name="Holin Barolo", vintage=2019)])
    assert [(copy.row.pk, copy.values) for copy in corrections] == [(2, {"name": HOLLIN, "producer": ""})]


def edit(client, stored, **changes):
    stored.refresh_from_db()
    shown = {field.name: field.value() for field in BottleForm(bottle=stored)}
    fields = {name: value for name, value in (shown | changes).items() if value is not None}
    assert client.post(f"/cellar/bottles/{stored.pk}/edit", fields).status_code == 302


def buy(client, path="/cellar/add/other", **fields):
    assert client.post(path, {**DETAILS, "name": HOLLIN, "vintage": "2018", **fields}).status_code == 302
    return Bottle.objects.latest("pk")


def test_a_further_purchase_has_the_window_and_value_of_the_first(alice):
    bottle(name=HOLLIN, vintage=2018, drink_from=2033, drink_until=2050, imported_value="148", region="Piedmont")
    buy(alice, name="Barolo, Hollin", paid="99", paid_currency="USD")
    assert stored("name", "region", "drink_from", "drink_until") == [(HOLLIN, "Piedmont", 2033, 2050)] * 2
    assert [line.unit_value for line in list_values(cellar(), now=timezone.now())] == [148, 148]


def test_a_window_that_is_entered_for_a_further_purchase_is_that_of_the_vintage(alice):
    for vintage in (2018, 2019):
        bottle(name=HOLLIN, vintage=vintage, drink_from=2033)
    buy(alice, drink_from="2028")
    assert stored("drink_from") == [2028, 2033, 2028]


def test_a_correction_reaches_the_rows_that_share_the_fact_and_no_others(alice):
    known = {"name": HOLLIN, "vintage": 2018, "drink_from": 2033, "own_value": "90"}
    first = bottle(**known)
    for other in ({}, {"size_ml": 1500}, {"vintage": 2019}, {"name": f"{HOLLIN} Bussia"}, {"inside": cellar("bob")}):
        bottle(**known | other)
    edit(alice, first, drink_from="2031", own_value="120", region="Piedmont", location="Garage")
    assert stored("drink_from", "own_value", "region", "location") == [
        (2031, 120, "Piedmont", "Garage"),
        (2031, 120, "Piedmont", ""),
        (2031, 90, "Piedmont", ""),
        (2033, 90, "Piedmont", ""),
        (2033, 90, "", ""),
        (2033, 90, "", ""),
    ]


def test_one_purchase_can_turn_out_to_be_another_wine(alice):
    first, _ = bottle(name=HOLLIN, vintage=2018), bottle(name=HOLLIN, vintage=2018)
    written = note("Tar and roses", name=HOLLIN, producer="")
    edit(alice, first, name=f"{HOLLIN} Bussia", only_this_purchase="on")
    written.refresh_from_db()
    assert (stored("name"), written.name) == ([f"{HOLLIN} Bussia", HOLLIN], HOLLIN)


@slow
def test_a_corrected_name_keeps_all_vintages_the_rating_and_the_alerts_of_the_household(alice):
    first, second = (bottle(name="Hollin Brl", vintage=vintage) for vintage in (2018, 2019))
    note("Tar and roses", name="Hollin Brl", producer="", vintage=2019, rating=93)
    bob = member()
    post(bob, page_of(second), target="50", currency="GBP", any_vintage="yes")
    edit(alice, first, name=HOLLIN)
    assert stored("name") == [HOLLIN, HOLLIN]
    assert "Tar and roses" in get(alice, page_of(first))
    assert "My alert £50" in get(bob, page_of(first))
    sell(HOLLIN, 2017)
    shops.offer(shops.bottle(HOLLIN, 2020), "49")
    assert [email.to for email in shops.emails()] == [["bob@winecellar.example"]]


@slow
def test_a_match_reaches_all_vintages_further_purchases_and_the_alert(alice):
    listed = {vintage: sell(HOLLIN, vintage) for vintage in (2018, 2019)}
    first, second = (bottle(name="Aunt Ada’s red", vintage=vintage, bin="A") for vintage in (2018, 2019))
    post(alice, page_of(first), target="50", currency="GBP", any_vintage="no")
    post(alice, f"/cellar/bottles/{second.pk}/wine", wine=listed[2019].pk)
    buy(alice, name="Aunt Ada’s red")
    accept(alice, upload(alice, f"{HEADER}Aunt Ada’s red,2019,3,2025-01-02,,,\nOther wine,2019,1,,,,"))
    assert stored("wine")[:4] == [listed[vintage].pk for vintage in (2018, 2019, 2018, 2019)]
    assert "My alert £50" in get(alice, page_of(first))
    shops.offer(listed[2019], "45")
    assert not shops.emails()
    shops.offer(listed[2018], "49")
    assert shops.emails()


@pytest.mark.expensive
@slow
def test_a_removed_match_stays_removed_for_all_purchases(alice):
    sell(HOLLIN, 2018), sell(HOLLIN, 2019)
    first, _ = buy(alice), buy(alice, vintage="2019")
    assert None not in stored("wine")
    post(alice, f"/cellar/bottles/{first.pk}/wine", wine="")
    buy(alice)
    assert stored("wine") == [None] * 3


@pytest.mark.expensive
@slow
def test_an_alert_for_the_wine_that_was_matched_before_stays_and_is_named(alice):
    wrong, later, right = sell(HOLLIN, 2018), sell(HOLLIN, 2019), sell("Marchand Volnay", 2018)
    mine = bottle(wrong)
    post(alice, f"/wines/{wrong.pk}", target="50", currency="GBP")
    for chosen, is_named in ((later, False), (right, True)):
        page = alice.post(f"/cellar/bottles/{mine.pk}/wine", {"wine": chosen.pk}, follow=True)
        assert (f"Your alert still watches {HOLLIN}" in page.text) == is_named
    assert Alert.objects.get().wine == wrong


@slow
def test_a_purchase_from_the_shops_page_gets_my_name(alice):
    listed = sell(HOLLIN, 2018)
    bottle(listed, name="Aunt Ada’s red")
    assert buy(alice, f"/cellar/add/{listed.pk}", name=listed.name, producer=listed.producer).name == "Aunt Ada’s red"


@slow
def test_a_wish_for_another_colour_or_of_a_stranger_stays(alice):
    red, white = (bottle(name="Hollin Musr", vintage=2018, colour=colour) for colour in ("red", "white"))
    post(alice, page_of(white), any_vintage="yes")
    stranger = member("dora", of="charlie")
    post(stranger, page_of(bottle(name="Hollin Musr", colour="red", inside=cellar("charlie"))), any_vintage="yes")
    edit(alice, red, name="Hollin Musar")
    assert [alert.saved_search.wish.name for alert in Alert.objects.all()] == ["Hollin Musr"] * 2


@pytest.mark.expensive
@slow
def test_a_further_purchase_follows_a_newer_file_and_its_undoing(alice):
    accept(alice, upload(alice, f"{HEADER}{HOLLIN},2018,6,2021-03-01,2033,2050,148"))
    buy(alice, purchased_on="2025-05-05", paid="99")
    newer = accept(alice, upload(alice, f"{HEADER}{HOLLIN},2018,6,2021-03-01,2030,2050,160"))
    assert stored("drink_from", "imported_value") == [(2030, 160)] * 2
    post(alice, f"{newer}/undo")
    assert stored("drink_from", "imported_value") == [(2033, 148)] * 2


@pytest.mark.expensive
@slow
def test_two_windows_in_one_file_both_stay_and_a_gap_is_filled(alice):
    def lines(first):
        windows = enumerate((first, 2033, ""), start=1)
        return HEADER + "".join(f"{HOLLIN},2018,1,2021-0{month}-15,{year},,\n" for month, year in windows)

    accept(alice, upload(alice, lines(2033)))
    assert stored("drink_from") == [2033] * 3
    accept(alice, upload(alice, lines(2028)))
    assert stored("drink_from")[:2] == [2028, 2033]


@slow
def test_the_upgrade_fills_gaps_and_overwrites_nothing(db):
    known = {"name": HOLLIN, "vintage": 2018}
    bottle(**known, drink_from=2030, imported_value="140")
    bottle(**known, drink_from=2033, own_value="90")
    bottle(**known)
    bottle(**known, inside=cellar("bob"))
    run_job("further-purchases")
    assert stored("drink_from", "own_value", "imported_value", "changed_at") == [
        (2030, Decimal(90), Decimal(140), None),
        (2033, Decimal(90), Decimal(140), None),
        (2033, Decimal(90), Decimal(140), None),
        (None, None, None, None),
    ]
