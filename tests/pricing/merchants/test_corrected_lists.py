"""A corrected answer holds for the lists that an operator names, is no change of price, and confirms nothing."""

from datetime import timedelta
from decimal import Decimal
from unittest import mock

import pytest
from django.core import mail
from django.utils import timezone

from alerts import services
from alerts.models import Alert
from jobs.testing import run_job, run_pending
from pricing.catalogues.answers import labels
from pricing.freshness import lapses
from pricing.history.removing import remove_prices
from pricing.listings import whole_list
from pricing.models import (
    AnyOffer,
    Availability,
    CatalogueFile,
    CataloguePiece,
    HeldPrice,
    Merchant,
    PriceHistory,
    RemovedPrice,
    Wine,
)
from pricing.offers import release_held_prices
from tests.helpers import cast
from tests.helpers.catalogues.columns import open_choice, publish_choice
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.catalogues.uploading import import_queued, offers, press, publish, sign_in, upload
from tests.helpers.catalogues.watched_lists import subjects
from tests.helpers.pages.forms import open_form

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
RIOJA, BAROLO, SOAVE = "Marten Rioja 2018", "Hollin Barolo 2019", "Brevin Soave 2021"
SETTINGS = "/admin/pricing/cataloguesettings/mch_1/change/"


@pytest.fixture
def operator(client):
    return sign_in(client, "view_cataloguefile")


@pytest.fixture
def shop():
    return Merchant.objects.create(pk="mch_1", name="Cave Essai", currency="GBP", tax="included", default_size_ml=750)


def send(shop, *rows, days_ago, head="Wine,Price", **how):
    hours = (timezone.now() - cast.NOW) / timedelta(hours=1) - 24 * days_ago
    return taken(shop, csv(*rows, head=head), hours=hours, smallest_share=1, **how)


def change_answers(operator, **answers):
    page = publish(press(operator.get("/shops/merchants/mch_1"), "Change answers"), **answers)
    run_pending()
    return page


def history():
    run_pending()
    rows = PriceHistory.objects.values_list("native_price", "native_currency")
    return {f"{price:.0f} {currency}" for price, currency in rows}


def watch(**wanted):
    run_pending()
    request = services.AlertRequest(currency="GBP", **wanted)
    wine = Wine.objects.get(name__contains="Barolo")
    alert = services.create_alert(user=cast.person(), wine=wine, alert_request=request, now=timezone.now())
    run_pending()
    mail.outbox = []
    return alert


@pytest.fixture
def two_lists(shop):
    first = send(shop, f"{RIOJA},14", f"{BAROLO},60", f"{SOAVE},9", days_ago=3)
    return first, send(shop, f"{RIOJA},12", f"{BAROLO},66", days_ago=2)


def test_it_holds_for_earlier_lists_their_gone_wines_and_the_report(operator, two_lists):
    page = change_answers(operator, currency="EUR", since="start")  # the wrong prices are still queued
    assert history() == {f"{price} EUR" for price in (14, 60, 9, 12, 66)}
    assert set(AnyOffer.objects.values_list("native_currency", flat=True)) == {"EUR"}
    changes = {group.heading: [(wine.price, wine.was) for wine in group.wines] for group in page.context["changes"]}
    assert changes == {"Cheaper": [("€12.00", "€14.00")], "Dearer": [("€66.00", "€60.00")], "Gone": [("€9.00", "")]}

    change_answers(operator, currency="GBP", since="start")
    assert history() == {f"{price} GBP" for price in (14, 60, 9, 12, 66)}


def test_the_answer_to_since_when_reads_no_list_again(operator, two_lists):
    page = press(press(operator.get("/shops/merchants/mch_1"), "Change answers"), "Show offers", currency="EUR")
    with mock.patch("pricing.previews.reading.preview") as read:
        page = press(page, "Show offers", since=str(two_lists[1].pk))
    read.assert_not_called()
    publish(page)
    assert history() == {"14 GBP", "60 GBP", "9 GBP", "12 EUR", "66 EUR"}


def test_the_prices_of_a_list_that_we_no_longer_have_leave(operator, two_lists):
    CataloguePiece.objects.filter(file=two_lists[0]).delete()
    page = change_answers(operator, currency="EUR", since="start")
    assert (history(), AnyOffer.objects.count(), page.context["changes"]) == ({"12 EUR", "66 EUR"}, 2, [])


def test_a_corrected_tax_removes_no_price_and_reaches_ended_offers(operator, two_lists):
    CataloguePiece.objects.filter(file=two_lists[0]).delete()
    change_answers(operator, tax="excluded", since="start")
    assert (RemovedPrice.objects.count(), set(AnyOffer.objects.values_list("tax", flat=True))) == (0, {"excluded"})


def test_a_change_since_the_last_list_leaves_the_earlier_prices(operator, two_lists):
    change_answers(operator, currency="EUR", since=str(two_lists[1].pk))
    assert history() == {"14 GBP", "60 GBP", "9 GBP", "12 EUR", "66 EUR"}


def test_a_new_list_with_another_answer_waits_for_the_question_and_may_correct_nothing(operator, two_lists):
    preview = press(
        upload(operator, csv(f"{RIOJA},15", f"{BAROLO},75", head="Wine,Price")), "Show offers", currency="EUR"
    )
    assert (labels.SINCE_WHEN in preview.text, "Publish prices" in preview.text) == (True, False)
    assert labels.SINCE_MISSING in press(preview, "Show offers", act="publish").text

    page = publish(preview, since="next")
    assert history() == {"14 GBP", "60 GBP", "9 GBP", "12 GBP", "66 GBP", "15 EUR", "75 EUR"}
    assert page.context["changes"] == []


@pytest.mark.parametrize(("since", "currency"), [("start", "EUR"), ("next", "GBP")])
def test_the_catalogue_settings_ask_too(operator, shop, two_lists, since, currency):
    form = open_form(operator, SETTINGS, "Save")
    assert labels.SINCE_MISSING in form.send(operator, currency="EUR").text
    form.send(operator, currency="EUR", since=since)
    run_pending()
    send(shop, f"{RIOJA},15", days_ago=0)
    assert history() == {"15 EUR", *(f"{price} {currency}" for price in (14, 60, 9, 12, 66))}


def test_choosing_another_column_of_a_sent_list_asks_too(operator, shop):
    how = {"head": "Wine,Price A,Price B", "chosen_columns": {"": {"price a": "price", "price b": ""}}}
    send(shop, f"{BAROLO},60,70", days_ago=3, **how)
    last = send(shop, f"{BAROLO},61,71", days_ago=2, **how)
    address, columns = open_choice(operator, last)
    columns |= {"sheet0-column_1": "", "sheet0-column_2": "price"}
    assert labels.SINCE_WHEN in operator.post(address, columns, follow=True).text
    publish_choice(operator, address, columns | {"since": last.pk})
    assert history() == {"60 GBP", "71 GBP"}


def test_a_return_at_a_misread_price_is_corrected(operator, shop):
    for days_ago, stock in ((4, 5), (3, 0), (2, 5)):
        send(shop, f"{BAROLO},{stock},60", head="Wine,Stock,Price", days_ago=days_ago)
    change_answers(operator, currency="EUR", since="start")
    assert set(Availability.objects.values_list("price_usd", flat=True)) == {None, AnyOffer.objects.get().price_usd}


def test_an_earlier_vintage_under_the_same_id_keeps_its_true_price(operator, shop):
    how = {"head": "SKU,Wine,Price,X", "chosen_columns": {"": {"price": "price", "x": ""}}}
    send(shop, "a,Hollin Barolo 2018,55,Red", days_ago=3, **how)
    last = send(shop, f"a,{BAROLO},60,Red", days_ago=2, **how)
    address, columns = open_choice(operator, last)
    publish_choice(operator, address, columns | {"sheet0-column_3": "category"})
    assert (history(), RemovedPrice.objects.count()) == ({"55 GBP", "60 GBP"}, 0)


def test_a_misread_case_is_not_called_gone(operator, shop):
    publish(upload(operator, csv(f"{BAROLO},6,348", head="Wine,Pack,Price")), **{"sheet0-unit": "case"})
    page = change_answers(operator, **{"sheet0-unit": "bottle"})
    assert (page.context["without_offer"], AnyOffer.objects.count(), history()) == ([], 1, {"348 GBP"})


def test_a_held_price_stays_held(operator, shop):
    send(shop, f"{BAROLO},60", days_ago=3)
    send(shop, f"{BAROLO},6000", days_ago=2)
    change_answers(operator, currency="EUR", since="start")
    assert (offers(), history()) == ([], {"60 EUR"})
    assert list(HeldPrice.objects.values_list("native_price", "native_currency")) == [(6000, "EUR")]


def test_the_held_price_of_a_wine_that_had_sold_out_stays_held(operator, shop):
    send(shop, f"{BAROLO},60", days_ago=4)
    send(shop, f"{BAROLO},sold out", days_ago=3)
    send(shop, f"{BAROLO},6000", days_ago=2)
    change_answers(operator, currency="EUR", since="start")
    assert offers() == []


def test_a_percentage_counts_from_the_corrected_price(operator, shop):
    send(shop, f"{BAROLO},900", days_ago=3)
    watch(kind=Alert.Kind.PERCENT, percent=Decimal(10))
    change_answers(operator, currency="EUR")
    send(shop, f"{BAROLO},820", days_ago=0)
    assert subjects() == []
    send(shop, f"{BAROLO},800", days_ago=0)
    [subject] = subjects()
    assert "€800.00" in subject


def test_a_real_drop_in_the_list_that_brings_the_correction_is_told(operator, shop):
    send(shop, f"{BAROLO},900", days_ago=3)
    watch(kind=Alert.Kind.ANY)
    publish(upload(operator, csv(f"{BAROLO},700", head="Wine,Price")), currency="EUR", since="start")
    [subject] = subjects()
    assert "€700.00" in subject


def test_a_target_is_told_once_the_price_is_known_to_include_tax(operator, shop):
    send(shop, f"{BAROLO},60", days_ago=3, tax="excluded")
    watch(target=Decimal(70))
    change_answers(operator, tax="included")
    [subject] = subjects()
    assert "£60.00" in subject


@pytest.mark.parametrize("is_silent", [False, True])
def test_a_correction_revives_no_ended_list(operator, shop, is_silent):
    rows, head = (f"{BAROLO},6,348", "Gift card,1,50"), "Wine,Pack,Price"
    publish(upload(operator, csv(*rows, head=head)), **{"sheet0-unit": "bottle"})
    watch(target=Decimal(70))
    if is_silent:
        CatalogueFile.objects.update(received_at=timezone.now() - timedelta(days=90))
        AnyOffer.objects.update(seen_at=timezone.now() - timedelta(days=90))
        Merchant.objects.update(silence_warned_at=timezone.now() - timedelta(days=45))
        run_job("unconfirmed-offers")
    else:
        whole_list.end_all_offers(merchant=shop, now=timezone.now())
    assert offers() == []

    change_answers(operator, **{"sheet0-unit": "case"})
    assert (offers(), subjects(), history()) == ([], [], {"58 GBP"})
    publish(upload(operator, csv(*rows, head=head)))
    assert offers() == ["58.00 GBP included"]


def test_a_correction_is_no_sign_of_life(operator, shop):
    file = send(shop, f"{BAROLO},60", days_ago=20)
    open_form(operator, SETTINGS, "Save").send(operator, currency="EUR", since="start")
    import_queued()
    assert (offers(), lapses.senders_with_offers().get().heard_at) == (["60.00 EUR included"], file.received_at)


@pytest.mark.parametrize("tax", ["", "excluded"])
def test_an_answer_about_tax_keeps_the_history_of_a_wine_whose_price_is_held(operator, shop, tax):
    Merchant.objects.update(tax=tax)
    first = send(shop, f"{BAROLO},60", f"{RIOJA},14", days_ago=30)
    send(shop, f"{BAROLO},6000", f"{RIOJA},12", days_ago=2)
    CataloguePiece.objects.filter(file=first).delete()
    page = press(operator.get("/shops/merchants/mch_1"), "Change answers" if tax else "Answer question")
    publish(page, tax="included", since="start" if tax else "")
    assert (history(), offers()) == ({"60 GBP", "14 GBP", "12 GBP"}, ["12.00 GBP included"])
    assert AnyOffer.objects.get(wine__name__contains="Barolo").native_price == 60


def test_a_held_price_is_not_published_when_the_list_before_it_is_gone(operator, shop):
    first = send(shop, f"{BAROLO},60", f"{RIOJA},14", days_ago=30)
    send(shop, f"{BAROLO},6000", f"{RIOJA},12", days_ago=2)
    CataloguePiece.objects.filter(file=first).delete()
    change_answers(operator, currency="EUR", since="start")
    assert (history(), offers()) == ({"12 EUR"}, ["12.00 EUR included"])
    send(shop, f"{BAROLO},6000", f"{RIOJA},12", days_ago=0)
    assert offers() == ["12.00 EUR included"]


@pytest.mark.parametrize(("answer", "currency"), [({"currency": "EUR"}, "EUR"), ({"tax": "excluded"}, "GBP")])
def test_a_removed_price_stays_removed(operator, shop, answer, currency):
    for days_ago, price in ((5, 60), (4, 16), (3, 16), (2, 66)):
        send(shop, f"{BAROLO},{price}", f"{RIOJA},{10 + days_ago}", days_ago=days_ago)
    run_pending()
    typo = PriceHistory.objects.get(native_price=16)
    remove_prices(wine_id=typo.wine_id, event_ids=[typo.event_id], now=timezone.now())
    change_answers(operator, since="start", **answer)
    assert history() == {f"{price} {currency}" for price in (60, 66, 12, 13, 14, 15)}


@pytest.mark.parametrize("is_rejected", [False, True])
def test_its_report_names_no_price_that_is_held_or_rejected(operator, shop, is_rejected):
    send(shop, f"{RIOJA},14", f"{BAROLO},60", days_ago=3)
    send(shop, f"{RIOJA},15", f"{BAROLO},6000", days_ago=2)
    change_answers(operator, currency="EUR", since="start")
    if is_rejected:
        release_held_prices.reject(held_id=HeldPrice.objects.get().pk)
    (dearer,) = operator.get("/shops/merchants/mch_1").context["changes"]
    assert (dearer.heading, dearer.total, [wine.price for wine in dearer.wines]) == ("Dearer", 1, ["€15.00"])
