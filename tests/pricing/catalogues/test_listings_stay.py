"""A row keeps its wine, and so its alerts and history, when other rows come, go or move, and after an upgrade."""

import random

import pytest

from pricing.catalogues.readers.columns import guesses
from pricing.catalogues.rows import row_interpreter
from pricing.listings import services
from pricing.models import Listing, PriceHistory, Wine
from pricing.tables.columns import Column
from tests.helpers import cast
from tests.helpers.catalogues.similar_rows import make_list, thin_out
from tests.helpers.catalogues.watched_lists import HEAD, create_alert, prices_of, send, subjects

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
WITHOUT_IDS = HEAD.removeprefix("SKU;")
CABERNET, MERLOT = "Hollin;Napa Valley;Cabernet Sauvignon;2019", "Hollin;Napa Valley;Merlot;2019"


@pytest.fixture
def send_without_details(monkeypatch):
    """Imports a list as 0.3.0 did if no two rows had one name: it left these columns unused."""

    def drop_details(columns, sheet):
        return [Column(each.place, each.name) if each.name in ("Grape", "Brand") else each for each in columns]

    def send_list(*rows, **how):
        with monkeypatch.context() as patch:
            patch.setattr(guesses, "find_name_columns", drop_details)
            patch.setattr(row_interpreter, "READER_VERSION", 6)
            return send(*rows, **how)

    return send_list


@pytest.mark.cases(1)
@pytest.mark.parametrize("ids", ["unique", "repeated", "none"])
def test_removing_or_reordering_other_rows_moves_no_listing(ids):
    for seed in range(2):
        chance = random.Random(f"{ids} {seed}")
        head, rows = make_list(chance, ids=ids)
        first = send(seed, *rows, head=head)
        wines = Wine.objects.count()
        assert len(first) == len(rows)
        assert all(first.values())
        for day, later in enumerate((thin_out(chance, rows), rows[::-1]), start=1):
            drop = 15 * day  # more than a reworded listing may fall
            cells = {int(price): rest for rest, _, price in (row.rpartition(";") for row in later)}
            found = send(seed, *(f"{rest};{price - drop}" for price, rest in cells.items()), head=head, day=day)
            assert found == {price - drop: first[price] for price in cells}, f"seed {seed}"
        assert Wine.objects.count() == wines


def test_an_alert_is_sent_although_the_other_grape_has_left_the_list():
    wines = send("a", f"1;{CABERNET};90", f"2;{MERLOT};60")
    create_alert(wines[90], "80.00")
    send("a", f"1;{CABERNET};70", day=1)
    [subject] = subjects()
    assert "Cabernet Sauvignon 2019 was $70.00 on 15 Mar" in subject


def test_the_price_of_another_grape_in_another_shop_sends_no_alert():
    wines = send("a", f"1;{CABERNET};78", "2;Falk;Clos Hasenberg;Riesling;2020;95")
    create_alert(wines[78], "70.00")
    send("b", f"1;{MERLOT};52", "2;Falk;Clos Hasenberg;Pinot Gris;2020;68")
    assert (Wine.objects.count(), subjects()) == (4, [])
    send("c", "1;Hollin Napa Valley Cabernet Sauvignon 2019;66", head="SKU;Wine;Price")
    [subject] = subjects()
    assert "$66.00" in subject


def test_a_repeated_id_does_not_give_one_row_the_wine_of_another():
    rows = ["1;Hollin Quarry Road 2019;50", "1;Hollin Quarry Road Terraces 2019;55", "1;Barolo Riserva 2019;70"]
    first = send("a", *rows, head="SKU;Wine;Price")
    assert len(set(first.values())) == 3
    for day in (1, 2, 3):
        rows.append(rows.pop(0))
        assert send("a", *rows, head="SKU;Wine;Price", day=day) == first
        assert {price: prices_of(wine_id) for price, wine_id in first.items()} == {50: [50], 55: [55], 70: [70]}


def test_a_repeated_id_does_not_give_a_row_the_wine_of_one_without_its_grape():
    rows = ["1;Hollin;Quarry Road;;2019;50", "1;Hollin;Quarry Road;Merlot;2019;55"]
    first = send("a", *rows)
    assert send("a", *rows[::-1], day=1) == first


def test_namesakes_without_ids_keep_their_wines_by_their_prices():
    costly, cheap = "Château Bellevue 2019;120", "Château Bellevue 2019;12"
    first = send("a", costly, cheap, head="Wine;Price")
    assert first[120] != first[12]
    assert send("a", cheap, costly, head="Wine;Price", day=1) == first
    assert send("a", costly, head="Wine;Price", day=2) == {120: first[120]}
    assert (prices_of(first[120]), prices_of(first[12])) == ([120], [])


def test_a_row_without_an_id_keeps_its_wine_however_far_its_price_falls():
    first = send("a", "Château Bellevue 2019;120", head="Wine;Price")
    assert send("a", "Château Bellevue 2019;20", head="Wine;Price", day=1) == {20: first[120]}


@pytest.mark.expensive
@pytest.mark.parametrize(("head", "sku"), [(HEAD, "1;"), (WITHOUT_IDS, "")], ids=["with IDs", "without IDs"])
def test_a_listing_keeps_its_alert_and_history_when_its_name_gains_the_grape(send_without_details, head, sku):
    wine_id = send_without_details("a", f"{sku}{CABERNET};90", head=head)[90]
    create_alert(wine_id, "80.00")
    assert send("a", f"{sku}{CABERNET};65", head=head, day=1) == {65: wine_id}
    assert (len(subjects()), Wine.objects.count(), prices_of(wine_id)) == (1, 1, [65])
    assert sorted(PriceHistory.objects.filter(wine=wine_id).values_list("price_usd", flat=True)) == [65, 90]
    assert send("b", f"1;{MERLOT};52", day=2)[52] != wine_id


def test_a_row_without_an_id_keeps_its_wine_when_it_gains_a_brand_and_no_other_brand_takes_it(send_without_details):
    head, row = "Producer;Brand;Wine;Price", "Hollin;{};Quarry Road Shiraz 2019;{}".format
    wine_id = send_without_details("a", row("Redgum Ridge Creekside", 90), head=head)[90]
    assert send("a", row("Redgum Ridge Creekside", 65), head=head, day=1) == {65: wine_id}
    assert send("a", row("Bluegum", 60), head=head, day=2)[60] != wine_id


def test_a_listing_keeps_its_wine_when_its_name_loses_a_cell_that_it_implies():
    wine_id = send("a", "1;Morel;Champagne Les Crayères Chardonnay;;2019;90")[90]
    assert send("a", "1;Morel;Champagne Les Crayères;Chardonnay;2019;65", day=1) == {65: wine_id}


@pytest.mark.parametrize(
    ("column", "before", "after"),
    [("Grape", "Merlot", "Syrah"), ("Prädikat", "", "Auslese"), ("Cru", "Brunate", "Bussia")],
)
def test_a_row_whose_own_cell_names_another_wine_moves(column, before, after):
    head = f"SKU;Wine;{column};Price"
    wine_id = send("a", f"1;Hollin Quarry Road 2019;{before};90", head=head)[90]
    assert send("a", f"1;Hollin Quarry Road 2019;{after};89", head=head, day=1)[89] != wine_id


@pytest.mark.parametrize("order", ["ab", "bab"])
def test_of_two_grapes_that_were_one_wine_the_first_shops_keeps_it(send_without_details, order):
    rows = {"a": f"1;{CABERNET};78", "b": f"1;{MERLOT};72"}
    wine_id = send_without_details("a", rows["a"])[78]
    assert send_without_details("b", rows["b"]) == {72: wine_id}
    for day, shop in enumerate(order, start=1):
        send(shop, rows[shop], day=day)
    assert prices_of(wine_id) == [78]
    merlot = Listing.objects.get(merchant="mch_b").wine_id
    assert send("c", f"1;{MERLOT};60", day=4) == {60: merlot}
    assert prices_of(merlot) == [60, 72]


def test_a_red_sancerre_leaves_the_white_one_of_an_earlier_shop(send_without_details):
    rows = {"a": "1;Morel;Sancerre;Sauvignon Blanc;2019;30", "b": "1;Morel;Sancerre;Pinot Noir;2019;28"}
    wine_id = send_without_details("a", rows["a"])[30]
    assert send_without_details("b", rows["b"]) == {28: wine_id}
    send("b", rows["b"], day=1)
    assert prices_of(wine_id) == [30]


def test_a_match_by_a_person_outweighs_the_grape(send_without_details):
    wine_id = send("a", f"1;{CABERNET};78")[78]
    send_without_details("b", f"1;{MERLOT};72")
    listing = Listing.objects.get(merchant="mch_b")
    services.match(listing_id=listing.pk, wine_id=wine_id, by="test", now=cast.NOW)
    assert send("b", f"1;{MERLOT};72", day=1) == {72: wine_id}
