"""Alerts keep hearing when a shop changes a title, an ID or only one of two years, in files and in webhooks."""

from itertools import count

import pytest
from django.utils import timezone

from pricing.catalogues.reports import report
from pricing.feeds import credentials
from pricing.models import Arrival, CatalogueFile, Listing, Merchant, Wine
from pricing.names.listed import read_listing
from tests.helpers import cast
from tests.helpers.catalogues.importing import at
from tests.helpers.catalogues.watched_lists import create_alert, prices_of, send, subjects
from tests.helpers.feeds import shops

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
HEAD = "SKU;Wine;Vintage;Price"
MONTHELIE, SANCERRE = "Domaine Orvane Monthelie", "Domaine Orvane Sancerre"


def send_webhook(day, number, title, year, price):
    time = at(day).isoformat()
    variant = shops.shopify_variant(number, str(price), str(year), updated_at=time)
    product = shops.shopify_product(variant, title=title, vendor="", updated_at=time)
    headers = {"X-Shopify-Webhook-Id": str(day), "X-Shopify-Triggered-At": time}
    assert shops.send("shopify", product, headers, merchant="mch_a").status_code == 202
    return Listing.objects.filter(price=price).latest("occurred_at").wine_id


@pytest.fixture(params=["file", "file without IDs", "shopify"])
def sell(request):
    """Lets a shop send its only product, and returns the wine."""
    way, days = request.param, count()
    merchant = Merchant.objects.create(pk="mch_a", name="Shop a", currency="USD", default_size_ml=750)
    credentials.create_secret(merchant=merchant, note="", now=timezone.now(), text=shops.SECRET, kind="shopify")

    def send_product(title, year, price, number=1):
        if way == "file":
            return send("a", f"{number};{title};{year};{price}", head=HEAD, day=next(days))[price]
        if way == "file without IDs":
            return send("a", f"{title};{year};{price}", head="Wine;Vintage;Price", day=next(days))[price]
        return send_webhook(next(days), number, title, year, price)

    return send_product


def year_of(wine_id):
    return Wine.objects.get(pk=wine_id).vintage


@pytest.mark.cases(2)
def test_an_alert_hears_of_a_wine_whose_colour_comes_and_goes(sell):
    wine_id = sell(MONTHELIE, 2019, 60)
    create_alert(wine_id, "50.00")
    for title in (f"{MONTHELIE} White", MONTHELIE, f"Blanc {MONTHELIE}"):
        assert sell(title, 2019, 60) == wine_id
    sell(f"Blanc {MONTHELIE}", 2019, 45)
    [subject] = subjects()
    assert "Monthelie 2019 was $45.00" in subject
    assert (Wine.objects.get().colour, Arrival.objects.count()) == ("white", 0)


@pytest.mark.cases(2)
def test_red_does_not_become_white_by_way_of_a_title_without_a_colour(sell):
    create_alert(sell(f"{MONTHELIE} Rouge", 2019, 60), "55.00")
    for title, price in ((MONTHELIE, 60), (f"{MONTHELIE} Blanc", 60), (f"{MONTHELIE} Blanc", 52)):
        sell(title, 2019, price)
    assert subjects() == []


def test_a_wine_that_has_turned_out_white_is_joined_by_white_wines_only():
    send("a", f"1;{MONTHELIE};2019;60", head=HEAD)
    white = send("a", f"1;{MONTHELIE} White;2019;60", head=HEAD, day=1)[60]
    assert send("b", f"1;{MONTHELIE} Rouge;2020;51", f"2;{MONTHELIE} Rouge;2019;50", head=HEAD)[50] != white
    assert send("c", f"1;{MONTHELIE} Blanc;2019;55", head=HEAD)[55] == white
    later = send("a", f"1;{MONTHELIE} White;2021;62", head=HEAD, day=2)[62]
    family = Wine.objects.filter(family_id=Wine.objects.get(pk=white).family_id)
    assert {wine.pk for wine in family} == {white, later}


def test_a_colour_that_an_operator_has_entered_stays():
    red = cast.wine(name=MONTHELIE, producer="", vintage=2019, colour="red", region="")
    assert send("a", f"1;{MONTHELIE};2019;60", head=HEAD)[60] == red.pk
    assert send("a", f"1;{MONTHELIE} White;2019;60", head=HEAD, day=1)[60] != red.pk


def test_two_lots_part_when_the_shop_calls_one_of_them_white():
    first = send("a", f"1;{MONTHELIE};2019;60", f"2;{MONTHELIE};2019;55", head=HEAD)
    later = send("a", f"1;{MONTHELIE};2019;60", f"2;{MONTHELIE} White;2019;55", head=HEAD, day=1)
    assert first[55] == later[60] != later[55]


def test_a_new_id_for_the_same_title_loses_no_alert_and_is_no_arrival(sell):
    create_alert(sell("Grand Clos Sauvignon Blanc", 2021, 20), "18.00")
    sell("Grand Clos Sauvignon Blanc", 2021, 20, number=2)
    sell("Grand Clos Sauvignon Blanc", 2021, 15, number=2)
    [subject] = subjects()
    assert "$15.00" in subject
    assert (Wine.objects.count(), Arrival.objects.count()) == (1, 0)


@pytest.mark.parametrize("has_pause", [False, True])
def test_similar_titles_keep_their_wines_when_all_ids_and_prices_change(has_pause):
    titles = dict(enumerate(["Orvane Prosecco Rose", "Orvane Rose Sparkling", "Barolo Riserva 2016"], start=20))
    how = {"head": "SKU;Wine;Price", "absent": "withdraw"}
    first = send("a", *(f"a{price};{title};{price}" for price, title in titles.items()), **how)
    if has_pause:
        send("a", "9;Talmore Rioja 2019;9", day=1, **how)
    later = send("a", *(f"b{price};{title};{price - 6}" for price, title in titles.items()), day=2, **how)
    assert later == {price - 6: wine_id for price, wine_id in first.items()}


def test_a_common_name_is_another_wine_beside_the_first_and_in_another_shop():
    send("a", "1;Chablis;2021;30", head=HEAD)
    send("a", "1;Chablis;2021;30", "2;Chablis;2021;26", head=HEAD, day=1)
    send("b", "1;Chablis;2021;30", head=HEAD)
    assert Wine.objects.count() == 3


def test_the_price_of_a_replaced_id_does_not_return_when_the_new_one_leaves():
    wine_id = send("a", f"1;{SANCERRE};2021;30", head=HEAD)[30]
    send("a", f"2;{SANCERRE};2021;40", head=HEAD, day=1)
    assert prices_of(wine_id) == [40]
    send("a", f"2;{SANCERRE};2022;40", head=HEAD, day=2)
    assert prices_of(wine_id) == []


@pytest.mark.cases(2)
def test_a_new_year_in_the_title_beats_a_stale_field(sell):
    create_alert(sell(f"{SANCERRE} 2021", 2021, 40), "35.00")
    new = sell(f"{SANCERRE} 2023", 2021, 33)
    assert subjects() == []
    create_alert(new, "31.00")
    assert sell(f"{SANCERRE} 2023", 2021, 30) == new
    [subject] = subjects()
    assert "Sancerre 2023 was $30.00" in subject


def test_a_new_year_in_the_field_beats_a_stale_title_also_under_a_new_id(sell):
    sell(f"{SANCERRE} 2021", 2021, 40)
    new = sell(f"{SANCERRE} 2021", 2020, 33)
    assert year_of(new) == 2020
    assert sell(f"{SANCERRE} 2021", 2020, 32) == new
    assert sell(f"{SANCERRE} 2021", 2020, 32, number=2) == new


def test_a_stale_title_stays_beaten_when_it_is_reworded():
    for day, (title, year) in enumerate([("2021", 2021), ("2021", 2022), ("AOC 2021", 2022)]):
        assert year_of(send("a", f"1;{SANCERRE} {title};{year};40", head=HEAD, day=day)[40]) == year


def test_at_first_sight_the_title_wins_and_each_report_says_so():
    for day in range(2):
        wines = send("a", f"1;{SANCERRE} 2020;2021;30", f"2;{MONTHELIE} 2019;2019;60", head=HEAD, day=day)
        assert year_of(wines[30]) == 2020
        remark = f"field: 1. For example, “{SANCERRE} 2020” has the vintage 2021, and we list it as 2020."
        assert remark in " ".join(report.notes(CatalogueFile.objects.latest("pk")))
    assert send("a", f"1;{SANCERRE};2021;30", head=HEAD, day=2)[30] == wines[30]


def test_rows_that_differ_only_in_the_field_are_several_vintages():
    wines = send("a", f"1;{SANCERRE} 2021;2021;40", f"2;{SANCERRE} 2021;2020;30", head=HEAD)
    assert (year_of(wines[40]), year_of(wines[30])) == (2021, 2020)
    Listing.objects.update(years=None, details_digest=None)
    for day, year in ((1, 2021), (2, 2022)):
        assert send("a", f"1;{SANCERRE} {year};2021;40", f"2;{SANCERRE} {year};2020;30", head=HEAD, day=day) == wines


@pytest.mark.parametrize(("in_title", "taken"), [(2023, 2023), (2019, 2021)])
def test_a_listing_that_is_stored_with_two_years_and_no_history_gets_the_later(in_title, taken):
    send("a", f"1;{SANCERRE};2021;40", head=HEAD)
    Listing.objects.update(title=f"{SANCERRE} {in_title}", years=None)
    for day, price in ((1, 40), (2, 38)):
        assert year_of(send("a", f"1;{SANCERRE} {in_title};2021;{price}", head=HEAD, day=day)[price]) == taken


def test_a_number_in_a_name_is_no_vintage():
    for title in ("Orvane 1924 Cabernet", "Orvane Cuvée 2000", "1865 Syrah", "Orvane Bin 2018", "Orvane Horizon 2050"):
        assert read_listing(title, vintage="2021").vintage.year == 2021


def test_the_option_that_a_buyer_selects_beats_the_title_at_first_sight():
    head = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price"
    assert year_of(send("a", f"sancerre,{SANCERRE} 2021,Vintage,2020,1,30", head=head)[30]) == 2020


def test_a_magnum_that_is_stored_as_a_bottle_moves_with_the_next_list():
    bottle = send("a", f"1;{SANCERRE};2021;80", head=HEAD)[80]
    Listing.objects.update(title=f"{SANCERRE} MG.", name=f"{SANCERRE.lower()} mg")
    magnum = send("a", f"1;{SANCERRE} MG.;2021;80", head=HEAD, day=1)[80]
    assert (Wine.objects.get(pk=magnum).size_ml, prices_of(bottle), Arrival.objects.count()) == (1500, [], 0)


WITH_BARCODES = "SKU;Wine;EAN;Price"
BARCODE, OTHER_BARCODE = "4006381333931", "5901234123457"
SAUVIGNON, BLEND = "Orvane Sauvignon Blanc 2021", "Orvane Sauvignon Blanc Colombard 2021"


def test_a_listing_whose_id_and_barcode_stay_keeps_its_wine_and_alerts():
    earlier_vintage = f"2;Orvane Sauvignon Blanc 2020;{BARCODE};22"
    wine_id = send("a", f"1;{SAUVIGNON};{BARCODE};20", earlier_vintage, head=WITH_BARCODES)[20]
    create_alert(wine_id, "16.00")
    assert send("a", f"1;{BLEND};{BARCODE};15", earlier_vintage, head=WITH_BARCODES, day=1)[15] == wine_id
    [subject] = subjects()
    assert "$15.00" in subject


@pytest.mark.cases(1)
@pytest.mark.parametrize(
    ("title", "barcode", "barcode_of_other_wine"),
    [
        (BLEND, BARCODE, BARCODE),
        (BLEND, OTHER_BARCODE, ""),
        (SAUVIGNON.replace("2021", "2022"), BARCODE, ""),
        (f"{SAUVIGNON} Magnum", BARCODE, ""),
    ],
)
def test_a_shared_or_new_barcode_or_another_bottling_keeps_no_wine(title, barcode, barcode_of_other_wine):
    other = f"2;Hollin Syrah 2020;{barcode_of_other_wine};30"
    wine_id = send("a", f"1;{SAUVIGNON};{BARCODE};20", other, head=WITH_BARCODES)[20]
    assert send("a", f"1;{title};{barcode};20", other, head=WITH_BARCODES, day=1)[20] not in (wine_id, None)


def test_a_listing_that_is_stored_with_its_year_of_release_gets_its_vintage(monkeypatch):
    row = f"1;{MONTHELIE} (2024 release);2016;40"
    with monkeypatch.context() as as_before:
        as_before.setattr("pricing.names.listed.has_year_only_in_remarks", lambda _: False)
        as_before.setattr("pricing.catalogues.rows.row_interpreter.READER_VERSION", 8)
        misread = send("a", row, head=HEAD)[40]
    create_alert(misread, "35.00")
    right = send("a", row, head=HEAD, day=1)[40]
    assert subjects() == []
    assert (Wine.objects.get(pk=misread).vintage, Wine.objects.get(pk=right).vintage) == (2024, 2016)
    assert (prices_of(misread), prices_of(right)) == ([], [40])
    assert not Arrival.objects.exists()
