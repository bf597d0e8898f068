"""Wines that have left a merchant's files stop counting, and those that it sends in other ways do not."""

from dataclasses import replace
from datetime import timedelta
from decimal import Decimal
from importlib import import_module
from unittest import mock
from zlib import crc32

import pytest
from django.core import mail
from django.core.management import call_command
from django.urls import reverse
from django.utils import timezone

from jobs.lib.database import execute
from jobs.testing import run_job, run_pending
from pricing.catalogues.importing import importer
from pricing.catalogues.reports import report
from pricing.catalogues.rows import row_source
from pricing.file_coverage import SAMPLE_SIZE, ListOutline, is_new_size
from pricing.models import AnyOffer, CatalogueSettings, Listing, PriceSource, Wine
from pricing.offers.services import record_observations
from pricing.previews.open_questions import find_open_questions, find_remedy
from pricing.price_rules import PriceObservation
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.catalogues.importing import at, csv, go_on, prices, received, row, shelf, taken
from tests.helpers.pricing.admin import staff

ALL, NINE, SEVEN, FOUR = range(1, 11), range(1, 10), range(1, 8), range(1, 5)
REDS, WHITES = range(1, 6), range(6, 11)
NAMELESS = 'sku-10,"Cuvée" 10,75cl,2019,20,USD'  # we cannot even read its ID


def outline(ids, *, days_ago=0):
    sample = sorted(crc32(f"sku-{n}".encode()) for n in ids)[:SAMPLE_SIZE]
    return ListOutline(NOW - timedelta(days=days_ago), len(ids), sample)


@pytest.mark.parametrize(
    ("today", "earlier", "is_accepted"),
    [
        (range(600), {}, False),
        (range(600), {0.1: range(600), 0.2: range(600)}, False),
        (range(600), {0.1: range(600), 1: range(600)}, True),
        (range(600), {7: range(50, 620)}, True),
        (range(600), {1: range(400)}, False),
        (range(500), {9: range(500, 1000), 18: range(500)}, False),
    ],
)
def test_a_followed_shops_short_list_is_accepted_if_its_rows_keep_coming(today, earlier, is_accepted):
    lists = [outline(ids, days_ago=days) for days, ids in earlier.items()]
    assert is_new_size(outline(today), lists) is is_accepted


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


def sold_out():
    ended = AnyOffer.objects.exclude(withdrawn_at=None)
    wine_ids = [offer.wine_id for offer in ended if offer.withdrawn_at != offer.lapsed_at]
    return [n for n in ALL if f"wn_{n}" in wine_ids]


def pass_time(hours):
    with mock.patch("pricing.catalogues.missing.missing_rows.timezone", now=lambda: at(hours)):
        run_job("missing-wines")


def questions():
    return [condition.summary for condition in find_open_questions(NOW)]


def answer(client, merchant, short_files):
    staff(client, "add_cataloguefile", "change_cataloguesettings")
    _, address = find_remedy(merchant.pk)
    assert client.post(address, {"act": short_files}).status_code == 302


def answer_in_admin(client, merchant, short_files):
    staff(client, "change_cataloguesettings")
    address = reverse("admin:pricing_cataloguesettings_change", args=[merchant.pk])
    form = {"unit": "currency", "absent": "lapse", "smallest_share": "66", "short_files": short_files}
    assert client.post(address, form).status_code == 302


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_missing_row_lapses_with_its_list_and_is_sold_out_after_a_week(send):
    send(0, ALL)
    shown = report.as_json(send(1, SEVEN))
    assert (shown["absent"], shown["lapsed"], shown["withdrawn"]) == (3, 3, 0)
    assert shown["notes"] == ["Listings missing from this file: 3. Offers unconfirmed until their rows return: 3."]
    assert (gone(), questions()) == ([8, 9, 10], [])
    for day, is_lapsed in ((7, True), (9, False)):
        send(day, NINE)
        offer = AnyOffer.objects.get(wine="wn_10")
        assert (gone(), offer.lapsed_at == offer.withdrawn_at) == ([10], is_lapsed)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(("hours", "ended"), [(7 * 24 - 1, []), (7 * 24 + 1, [10])])
def test_a_missing_row_is_sold_out_by_time_alone(send, hours, ended):
    send(0, ALL)
    send(1, NINE)
    pass_time(24 + hours)
    assert (gone(), sold_out()) == ([10], ended)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(
    "stand_in",
    [row(10, "sold out", id="new"), row(10, "#REF!", id="new"), NAMELESS],
    ids=["sold out under a new ID", "unreadable under a new ID", "may be any product"],
)
def test_a_row_that_may_be_the_missing_one_makes_no_exception(send, stand_in):
    send(0, ALL)
    send(1, NINE, stand_in)
    assert (gone(), sold_out()) == ([10], [])
    send(9, NINE, stand_in)
    assert sold_out() == [10]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_followed_list_with_a_row_that_may_be_any_product_makes_no_exception(merchant):
    shelf(10)
    source = PriceSource.objects.create(address="shop.example", kind="feed", merchant=merchant, followed_at=NOW)

    def read_list(day, *rows):
        file = received(merchant, csv(*map(row, NINE), *rows), hours=24 * day)
        file.settings = replace(row_source.snapshot_settings(CatalogueSettings.objects.get()), source=source.pk)
        file.save()
        go_on(file, hours=24 * day)
        return gone(), sold_out()

    assert read_list(0, row(10)) == ([], [])
    assert read_list(1, NAMELESS) == read_list(7, NAMELESS) == ([10], [])
    assert read_list(9, NAMELESS) == ([10], [10])


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_row_that_was_unreadable_before_it_left_is_sold_out_too(send):
    send(0, ALL)
    send(1, NINE, row(10, "#REF!"))
    send(2, NINE)
    pass_time(24 * 10)
    assert sold_out() == [10]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_the_week_of_a_wine_with_two_rows_begins_when_the_last_leaves(send):
    send(0, ALL, row(10, 25, id="other"))
    send(1, NINE, row(10, 25, id="other"))
    send(5, NINE)
    pass_time(24 * 9)
    assert (gone(), sold_out()) == ([10], [])
    pass_time(24 * 13)
    assert sold_out() == [10]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("how", [{"absent": "keep"}, {"short_files": "parts"}], ids=["kept", "a part"])
def test_time_ends_no_offer_that_an_operator_has_chosen_to_keep(send, merchant, how):
    send(0, NINE, row(10, "sold out"), **how)
    send_price(merchant, 10, day=1)
    send(2, FOUR)
    pass_time(24 * 40)
    assert gone() == []


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_time_leaves_a_row_that_an_unfinished_import_has_brought_back(send, merchant):
    send(0, ALL)
    send(1, NINE)
    file = received(merchant, csv(*map(row, ALL)), hours=24 * 7)
    while file.cursor < len(ALL):
        importer.run(file_id=file.pk, now=at(24 * 7), seconds=0)
        file.refresh_from_db()
    pass_time(24 * 9)
    assert gone() == []
    go_on(file, hours=24 * 9)
    send(10, NINE)
    assert gone() == [10]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(("short_files", "lapsed"), [("parts", []), ("", [6, 7, 8, 9, 10])])
def test_offers_that_were_kept_without_a_row_stay_only_if_the_merchant_sends_parts(send, short_files, lapsed):
    send(0, range(6, 11), absent="keep")
    send(1, range(1, 6), absent="keep")
    send(2, range(1, 6), absent="lapse", short_files=short_files)
    assert gone() == lapsed


@pytest.mark.cases(3)
@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(
    ("files", "lapsed", "is_asked"),
    [
        pytest.param([ALL, FOUR], [5, 6, 7, 8, 9, 10], True, id="much shorter"),
        pytest.param([NINE, [10], NINE, [10], NINE], [], False, id="a small part of its own"),
        pytest.param([ALL, FOUR, ALL], [], False, id="a bad day"),
        pytest.param([range(6, 11), range(1, 6)], [6, 7, 8, 9, 10], True, id="other rows"),
        pytest.param([NINE, [10], ALL, NINE], [10], False, id="a part that joined the list"),
        pytest.param([[1, 2, 3], [1, 2]], [3, 4, 5, 6, 7, 8, 9, 10], False, id="a small shop"),
    ],
)
def test_rows_lapse_unless_they_come_in_parts_and_we_ask_if_we_cannot_tell(send, files, lapsed, is_asked):
    for day, numbers in enumerate(files):
        send(day, numbers)
    assert (gone(), bool(questions())) == (lapsed, is_asked)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("first_policy", ["lapse", "keep"], ids=["lapsed", "kept as before an upgrade"])
def test_a_part_that_comes_again_within_the_week_does_not_sell_out_the_other_part(send, client, merchant, first_policy):
    send(0, WHITES, absent=first_policy)
    send(1, REDS)
    for day in (2, 6):
        send(day, REDS, absent="lapse")
    assert (gone(), sold_out(), len(questions())) == (list(WHITES), [], 1)
    answer(client, merchant, "parts")
    send(13, REDS)
    assert (gone(), questions()) == ([], [])


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_part_that_nobody_has_answered_for_is_sold_out_after_a_week_and_returns_with_its_rows(send):
    send(0, WHITES)
    send(1, REDS)
    pass_time(24 * 9)
    assert (sold_out(), questions()) == (list(WHITES), [])
    send(10, WHITES)
    assert (gone(), len(questions())) == (list(REDS), 1)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_part_that_comes_again_leaves_a_kept_offer_that_the_api_has_confirmed(send, merchant):
    send(0, WHITES, absent="keep")
    send(1, REDS)
    send_price(merchant, 10, day=2)
    send(3, REDS, absent="lapse")
    assert gone() == [6, 7, 8, 9]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_after_the_answer_whole_the_other_rows_are_sold_out(send):
    send(0, WHITES)
    send(1, REDS)
    send(12, REDS, short_files="whole")
    assert (sold_out(), questions()) == (list(WHITES), [])


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_list_with_new_ids_is_whole_when_it_comes_again(send):
    send(0, ALL)
    send(1, [], *(row(n, id=f"new-{n}") for n in ALL))
    file = send(2, [], *(row(n, id=f"new-{n}") for n in NINE))
    assert (file.coverage, gone(), questions()) == ("whole", [10], [])


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_part_of_the_usual_size_is_refused_if_it_has_lost_its_prices(send):
    send(0, WHITES, short_files="parts")
    send(1, REDS)
    file = send(2, [], *(row(n, "") for n in REDS))
    assert (file.status, gone()) == ("refused", [])


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_file_of_changes_ends_nothing(send):
    send(0, ALL)
    file = send(1, [], row(1, 18), row(2, "sold out"))
    assert (file.coverage, gone(), questions()) == ("part", [2], [])


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(("cut", "lapsed"), [(1, [10]), (2, [9, 10])], ids=["line break", "within the last cell"])
def test_a_list_without_its_last_line_break_ends_the_offers_that_it_lacks(send, merchant, cut, lapsed):
    send(0, ALL)
    file = taken(merchant, csv(*map(row, NINE))[:-cut], hours=24)
    assert (file.status, gone(), sold_out()) == ("done", lapsed, [])


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("has_job_run", [False, True])
@pytest.mark.parametrize(
    ("days_away", "kind", "emails"), [(6, "back", 0), (8, "back", 1), (8, "any", 0), (31, "any", 1)]
)
def test_a_return_is_news_after_a_week_without_another_list(merchant, has_job_run, days_away, kind, emails):
    shelf(10)
    today = (timezone.now() - NOW) / timedelta(hours=1)

    def send_list(numbers, *, days_ago):
        taken(merchant, csv(*map(row, numbers)), hours=today - 24 * days_ago, send=True)
        run_pending()

    send_list(ALL, days_ago=60)
    cast.alert(None, kind=kind, wine=Wine.objects.get(pk="wn_10"), created_at=at(today - 24 * 59))
    send_list(NINE, days_ago=days_away)
    if has_job_run:
        run_job("missing-wines")
        run_pending()
    send_list(ALL, days_ago=0)
    assert ["Cuvée 10 2019" in email.subject for email in mail.outbox] == [True] * emails


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("answer", [answer, answer_in_admin])
def test_the_answer_parts_brings_the_offers_back_and_is_asked_once(send, client, merchant, answer):
    send(0, ALL)
    send(1, FOUR)
    assert "Offers that are unconfirmed until you answer: 6." in questions()[0]
    withdrawal = PriceObservation("wn_10", None, at(30), withdrawn=True)
    record_observations(merchant=merchant, observations=[withdrawal], attributes={}, now=at(30))
    answer(client, merchant, "parts")
    assert (gone(), questions()) == ([10], [])
    send(2, FOUR)
    assert (gone(), questions()) == ([10], [])
    send(3, range(1, 9))
    assert gone() == [9, 10]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_after_the_answer_whole_every_file_is_whole(send, client, merchant):
    send(0, ALL)
    send(1, FOUR)
    answer(client, merchant, "whole")
    assert (gone(), questions()) == ([5, 6, 7, 8, 9, 10], [])
    send(2, [], row(1, 18))
    assert (prices(), questions()) == ({"wn_1": "18.00"}, [])


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("policy", ["keep", "report"])
def test_an_operator_can_keep_missing_rows_until_another_choice(send, policy):
    send(0, ALL, absent=policy)
    send(1, FOUR)
    send(2, NINE)
    assert (gone(), questions()) == ([], [])
    send(3, NINE, absent="lapse")
    assert gone() == [10]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_prices_that_come_through_the_api_stay(send, merchant):
    send(0, NINE)
    send_price(merchant, 10, day=0)
    send(1, range(1, 9))
    assert gone() == [9]
    send_price(merchant, 9, day=2)
    for day in (3, 40):
        send(day, range(1, 9))
        assert gone() == []


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_wine_with_a_new_id_stays_and_never_falls_back_to_its_old_row(send):
    send(0, ALL)
    send(1, NINE, row(10, 25, id="new"))
    assert prices()["wn_10"] == "25.00"
    send(2, NINE)
    assert gone() == [10]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_an_upgrade_ends_the_offers_that_a_report_has_warned_of(send):
    send(0, ALL)
    send(1, range(1, 9), absent="keep")
    warned = "INSERT INTO pricing_missingrow (merchant_id, source_id, since, lapses_at) VALUES (%s, 'sku-10', %s, %s)"
    execute(warned, [cast.merchant().pk, at(24), at(24 * 31)])
    CatalogueSettings.objects.update(absent="lapse")
    call_command("run_job", "unsupported-offers")
    execute("DELETE FROM pricing_missingrow")  # no model has it, so nothing else empties it
    assert (gone(), Listing.objects.get(source_id="sku-10").price) == ([10], None)


def upgrade():
    Listing.objects.update(missing_since=None)
    CatalogueSettings.objects.update(may_have_old_default=True)
    execute(import_module("pricing.migrations.0074_sixth_release").KEEP_CHOICES)
    call_command("run_job", "missing-rows")


@pytest.mark.expensive
@pytest.mark.django_db(transaction=True)
def test_rows_that_left_before_an_upgrade_end_with_the_next_whole_list(send):
    for day in range(6):
        send(day, range(1 + day, 6 + day), absent="report")
    upgrade()
    send(200, range(6, 11))
    assert gone() == [1, 2, 3, 4, 5]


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
