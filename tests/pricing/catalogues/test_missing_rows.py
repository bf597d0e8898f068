"""Wines that have left a merchant's files stop counting, and those that it sends in other ways do not."""

from datetime import timedelta
from decimal import Decimal
from importlib import import_module
from zlib import crc32

import pytest
from django.core.management import call_command
from django.urls import reverse

from jobs.lib.database import execute
from pricing.catalogues import report
from pricing.catalogues.completeness import SAMPLE_SIZE, ListOutline, is_new_size
from pricing.models import AnyOffer, CatalogueSettings, MissingRow
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from tests.helpers.cast import NOW
from tests.helpers.catalogues.importing import at, csv, prices, row, shelf, taken
from tests.helpers.pricing.admin import staff

ALL, NINE, SEVEN = range(1, 11), range(1, 10), range(1, 8)


def outline(ids, *, days_ago=0):
    sample = sorted(crc32(f"sku-{n}".encode()) for n in ids)[:SAMPLE_SIZE]
    return ListOutline(NOW - timedelta(days=days_ago), len(ids), sample)


@pytest.mark.parametrize(
    ("today", "earlier", "is_sent", "is_accepted"),
    [
        (range(700), {}, True, False),
        (range(700), {0.1: range(700), 0.2: range(700)}, True, False),
        (range(700), {0.1: range(700), 1: range(700)}, True, True),
        (range(700), {7: range(50, 720)}, True, True),
        (range(700), {1: range(450)}, False, False),
        (range(500), {9: range(500, 1000), 18: range(500)}, True, False),
        (range(200), {1: range(200), 6: range(200)}, True, False),
        (range(200), {1: range(200), 8: range(200)}, True, True),
        (range(200), {1: range(200)}, False, True),
    ],
)
def test_a_short_list_is_accepted_if_its_rows_keep_coming(today, earlier, is_sent, is_accepted):
    lists = [outline(ids, days_ago=days) for days, ids in earlier.items()]
    assert is_new_size(outline(today), lists, usual_rows=1000, is_sent=is_sent) is is_accepted


@pytest.fixture
def send(merchant):
    shelf(10)

    def send_file(day, numbers, *rows, **how):
        return taken(merchant, csv(*map(row, numbers), *rows), hours=24 * day, **how)

    return send_file


def send_price(merchant, n, *, day):
    observation = PriceObservation.of(f"wn_{n}", Decimal(20), "USD", at(24 * day))
    record_observations(merchant=merchant, observations=[observation], attributes={}, now=at(24 * day))


def gone():
    return [n for n in ALL if f"wn_{n}" not in prices()]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_missing_row_lapses_after_a_month_of_warnings_and_counts_again_when_it_returns(send):
    send(0, ALL)
    for day in (1, 30):
        warning = report.as_json(send(day, NINE))
        assert warning["lapsing_listings"] == [{"listing": "sku-10", "ends_on": str(at(24 * 31).date())}]
        assert "1 (sku-10). Their offers will end" in warning["notes"][0]
    assert gone() == []
    assert report.notes(send(31, NINE)) == ["Offers that have ended because their rows were missing for a month: 1."]
    assert gone() == [10]
    offer = AnyOffer.objects.get(wine="wn_10")
    assert offer.lapsed_at == offer.withdrawn_at < at(1)
    send(32, ALL)
    assert gone() == []


@pytest.mark.cases(3)
@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(
    ("files", "lapsed"),
    [
        pytest.param({0: ALL, 1: SEVEN, 2: SEVEN, 32: SEVEN}, [8, 9, 10], id="a shorter list"),
        pytest.param({0: ALL, 1: NINE, 2: [1], 31: NINE}, [10], id="changes between full files"),
        pytest.param({0: ALL, 1: NINE, 40: SEVEN}, [], id="cut off when a row is due"),
        pytest.param({0: ALL, 50: NINE}, [], id="no warning yet"),
        pytest.param({0: ALL, 1: NINE, 20: ALL, 21: NINE, 40: NINE}, [], id="back meanwhile"),
        pytest.param({0: ALL, 1: [1, 2], 20: [3, 4], 55: [2, 5]}, [], id="changes"),
        pytest.param({0: ALL} | dict.fromkeys((1, 10, 50, 90), range(1, 6)), [], id="always the same part"),
        pytest.param({0: range(6, 11)} | dict.fromkeys((1, 2, 50), range(1, 6)), [], id="halves"),
        pytest.param({0: NINE, 1: [10], 2: NINE, 40: NINE}, [], id="a small, rare part"),
        pytest.param({0: NINE, 1: [10], 2: ALL, 3: NINE, 40: NINE}, [10], id="a part that joined the list"),
    ],
)
def test_only_rows_lapse_that_nearly_full_files_keep_lacking(send, files, lapsed):
    for day, numbers in files.items():
        send(day, numbers)
    assert gone() == lapsed


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_shorter_file_that_repeats_withdraws_the_rest_with_that_policy(send):
    send(0, ALL, absent="withdraw")
    assert (send(1, SEVEN).shrunken, gone()) == (True, [])
    assert (send(2, SEVEN).shrunken, gone()) == (False, [8, 9, 10])


@pytest.mark.expensive
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("policy", ["keep", "report"])
def test_a_merchant_can_choose_to_keep_missing_rows_and_is_warned_again_after_another_choice(send, policy):
    send(0, ALL)
    send(1, NINE)
    assert (send(40, NINE, absent=policy).lapsing, gone()) == (0, [])
    assert (send(41, NINE, absent="lapse").lapsing, gone()) == (1, [])


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_prices_that_come_through_the_api_stay(send, merchant):
    send(0, NINE)
    send_price(merchant, 10, day=0)
    assert send(1, range(1, 9)).lapsing == 1
    send_price(merchant, 9, day=2)
    assert send(3, range(1, 9)).lapsing == 0
    assert (send(40, range(1, 9)).lapsed, gone()) == (0, [])


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_wine_with_a_new_id_stays_and_never_falls_back_to_its_old_row(send):
    send(0, ALL)
    for day in (1, 31):
        assert send(day, NINE, row(10, 25, id="new")).lapsing == 0
    assert prices()["wn_10"] == "25.00"
    send(32, NINE, absent="withdraw")
    assert gone() == [10]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_an_unreadable_row_in_every_file_does_not_keep_missing_wines_for_ever(send):
    send(0, ALL)
    for day in (1, 31):
        assert send(day, NINE, row(11, id="", title="")).nameless == 1
    assert gone() == [10]


def upgrade():
    MissingRow.objects.all().delete()
    CatalogueSettings.objects.update(may_have_old_default=True)
    execute(import_module("pricing.migrations.0074_sixth_release").KEEP_CHOICES)
    call_command("run_job", "missing-rows")


@pytest.mark.expensive
@pytest.mark.django_db(transaction=True)
def test_rows_that_left_before_an_upgrade_get_a_whole_month_of_warnings(send):
    for day in range(6):
        send(day, range(1 + day, 6 + day), absent="report")
    upgrade()
    assert (send(200, range(6, 11)).lapsing, gone()) == (5, [])
    assert (send(230, range(6, 11)).lapsed, gone()) == (5, [1, 2, 3, 4, 5])


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(("before", "after"), [("keep", "report"), ("report", "lapse")])
def test_an_upgrade_keeps_what_an_operator_has_chosen(client, merchant, before, after):
    CatalogueSettings.objects.create(merchant=merchant, absent=before)
    staff(client, "change_cataloguesettings")
    form = {"unit": "currency", "absent": "report", "smallest_share": "70"}
    response = client.post(reverse("admin:pricing_cataloguesettings_change", args=[merchant.pk]), form)
    assert response.status_code == 302
    upgrade()
    assert CatalogueSettings.objects.values_list("absent", "smallest_share").get() == (after, 70)
