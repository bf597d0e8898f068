"""A link's file is published whenever it changes, unless it raises a question, and is as old as its last change."""

import re
from datetime import timedelta

import pytest
from django.core import mail
from django.utils import timezone
from django.utils.http import http_date

from alerts.models import Alert
from pricing.following.sources import linked_files
from pricing.following.sources.product_feeds import read_feed
from pricing.models import AnyOffer, CatalogueFile, CatalogueSettings, Merchant, PriceSource, Wine
from pricing.previews.labels import QUESTIONS
from pricing.sale_states import EndReason
from tests.helpers import cast
from tests.helpers.catalogues.importing import csv
from tests.helpers.catalogues.uploading import import_queued, offers, press, upload
from tests.helpers.catalogues.uploading import publish as publish_upload
from tests.helpers.sources.following import follow
from tests.helpers.sources.linking import (
    HEAD,
    MEYNEY,
    MONTROSE,
    TALBOT,
    add,
    alarms,
    check_link,
    edition,
    end_old_offers,
    enter,
    let_pass,
    open_merchant,
    prices,
    publish,
    wait,
)
from tests.helpers.tables.workbooks import xlsx

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


@pytest.fixture
def hosted(operator, file_hosts):
    file = file_hosts.file(edition(), "/list.csv")
    add(operator, file.url)
    return file


def reasons():
    return set(AnyOffer.objects.values_list("reason", flat=True))


def age_in_days():
    return {(timezone.now() - offer.seen_at).days for offer in AnyOffer.objects.all()}


@pytest.mark.parametrize("kind", ["file", "script", "sheet"])
def test_a_forgotten_file_is_dated_and_its_offers_end_after_a_warning(operator, file_hosts, kind):
    rows = [HEAD.split(","), [TALBOT, 62], [MONTROSE, 155]]
    options = {"name": "list.xlsx"} if kind == "script" else {}
    add(operator, getattr(file_hosts, kind)(xlsx({"List": rows}), **options).url)

    let_pass(31)
    assert (check_link().error, age_in_days(), CatalogueFile.objects.count()) == ("", {31}, 1)
    assert Merchant.objects.get().silence_warned_at
    assert "Is this list still current?" in open_merchant(operator).text

    let_pass(31)
    assert (check_link().error, reasons()) == ("", {EndReason.MERCHANT_SILENT})


@pytest.mark.parametrize("months", [1, 2])
def test_the_operator_can_say_that_it_is_still_current(operator, hosted, months):
    for _ in range(months):
        let_pass(31)
    page = wait(press(open_merchant(operator), "Confirm these prices"))
    assert (prices(), age_in_days(), "still current?" in page.text) == ([32, 62, 155], {0}, False)

    let_pass(29)
    assert (check_link().error, prices()) == ("", [32, 62, 155])


def test_a_first_file_has_the_date_that_its_server_gives(operator, file_hosts):
    changed_at = timezone.now() - timedelta(days=45)
    url = file_hosts.site.shows("/list.csv", edition(), headers={"Last-Modified": http_date(changed_at.timestamp())})
    preview = enter(operator, url)
    assert "This file last changed on" in preview.text
    publish(preview)
    end_old_offers()
    assert (prices(), age_in_days()) == ([32, 62, 155], {45})
    assert Merchant.objects.get().silence_warned_at


def test_an_old_file_at_a_new_link_still_replaces_an_upload(operator, file_hosts):
    publish_upload(upload(operator, edition(), merchant="Beta"))
    let_pass(1)
    changed_at = http_date((timezone.now() - timedelta(days=3)).timestamp())
    add(operator, file_hosts.site.shows("/list.csv", edition(58), headers={"Last-Modified": changed_at}))
    assert prices() == [32, 58, 155]


def test_a_sale_that_begins_in_an_unchanged_feed_is_published(operator, file_hosts, monkeypatch):
    begins = timezone.now() + timedelta(days=2)
    dates = f"{begins:%Y-%m-%dT%H:%MZ}/{begins + timedelta(days=9):%Y-%m-%dT%H:%MZ}"
    data = csv(f"1,{TALBOT},62 GBP,50 GBP,{dates}", head="id,title,price,sale_price,sale_price_effective_date")
    add(operator, file_hosts.file(data, "/feed.csv").url, tax="included")
    assert prices() == [62]

    source = PriceSource.shops.get()
    unchanged = read_feed(source, source.url, is_stored=True)
    monkeypatch.setattr(timezone, "now", lambda: begins + timedelta(hours=1))
    linked_files.take(source, unchanged, now=timezone.now())
    import_queued()
    assert (unchanged.data, prices()) == (None, [50])


def test_an_edition_that_no_longer_states_its_vat_waits_for_the_answer(operator, hosted):
    hosted.body = edition(48, head="Wine,Price (GBP)")
    for _ in range(2):
        assert (bool(check_link().error), prices()) == (True, [32, 62, 155])
    assert alarms() == ["The new list “list.csv” of Beta is not published until you have checked its preview."]

    draft = open_merchant(operator).context["status"].waiting_edition
    preview = operator.get(f"/shops/lists/{draft.pk}")
    assert [(group.heading, group.total) for group in preview.context["changes"]] == [("Cheaper", 1)]
    publish(preview, tax="excluded")
    assert ("48.00 GBP excluded" in offers(), check_link().error, alarms()) == (True, "", [])


def test_the_page_points_to_a_waiting_edition_only_until_it_is_discarded(operator, hosted):
    hosted.body = edition(48, head="Wine,Price (GBP)")
    check_link()
    page = open_merchant(operator)
    assert "Open preview" in page.text
    assert not re.search(r"<details open>\s*<summary>Upload a list", page.text)

    press(operator.get(f"/shops/lists/{page.context['status'].waiting_edition.pk}"), "Discard preview")
    page = open_merchant(operator)
    assert ("Open preview" in page.text, "we have not published it" in page.text) == (False, True)


def test_a_mended_edition_replaces_one_that_waits(operator, hosted):
    hosted.body = edition(48, head="Wine,Price")
    check_link()
    hosted.body = edition(58)
    assert (check_link().error, prices(), alarms()) == ("", [32, 58, 155], [])


def test_a_discarded_edition_does_not_return(operator, hosted):
    hosted.body = edition(48, head="Wine,Price")
    check_link()
    press(operator.get(f"/shops/lists/{PriceSource.shops.get().file_id}"), "Discard preview")
    assert (check_link().error, prices(), alarms()) == ("", [32, 62, 155], [])


def test_an_unreadable_edition_changes_nothing_and_says_why(operator, hosted):
    hosted.body = b"Closed for the holidays\n"
    assert ("Nothing was imported" in check_link().error, prices()) == (True, [32, 62, 155])
    hosted.body = edition()
    assert (check_link().error, CatalogueFile.objects.count()) == ("", 1)


@pytest.mark.parametrize("next_price", [155, 150])
def test_a_wine_that_two_checks_miss_is_out_of_stock(operator, hosted, next_price):
    cast.alert(None, kind=Alert.Kind.BACK, wine=Wine.objects.get(name__contains="Talbot"))
    hosted.body = csv(f"{MONTROSE},155", f"{MEYNEY},32", head=HEAD)
    assert (check_link().error, prices()) == ("", [32, 155])
    hosted.body = csv(f"{MONTROSE},{next_price}", f"{MEYNEY},32", head=HEAD)
    check_link()
    assert reasons() == {"", EndReason.NO_LONGER_LISTED}

    hosted.body = edition()
    check_link()
    assert len(mail.outbox) == 1


def test_a_wine_that_one_faulty_export_lacks_is_not_back_in_stock(operator, hosted):
    cast.alert(None, kind=Alert.Kind.BACK, wine=Wine.objects.get(name__contains="Talbot"))
    hosted.body = csv(f"{MONTROSE},155", f"{MEYNEY},32", head=HEAD)
    check_link()
    hosted.body = edition()
    assert (check_link().error, prices(), mail.outbox) == ("", [32, 62, 155], [])


def test_a_much_shorter_edition_with_new_prices_is_no_list_of_changes(operator, hosted):
    hosted.body = csv(f"{MONTROSE},140", head=HEAD)
    assert (check_link().error, prices()) == ("", [140])


def test_one_row_without_a_currency_does_not_keep_the_old_prices_of_the_others(operator, file_hosts):
    head = "Wine,Price incl. VAT"
    hosted = file_hosts.file(csv(f"{TALBOT},62 GBP", f"{MONTROSE},155 GBP", head=head), "/list.csv")
    add(operator, hosted.url)
    hosted.body = csv(f"{TALBOT},70 GBP", f"{MONTROSE},155 GBP", f"{MEYNEY},32", head=head)
    assert (check_link().error, prices()) == ("", [70, 155])

    hosted.body = csv(f"{TALBOT},75", f"{MONTROSE},155", head=head)
    assert (bool(check_link().error), len(alarms())) == (True, 1)


def test_a_much_shorter_edition_leaves_the_rest_unconfirmed_and_asks(operator, hosted):
    hosted.body = csv(f"{MONTROSE},155", head=HEAD)
    assert (check_link().error, reasons()) == ("", {"", EndReason.MISSING_FROM_PART})
    press(open_merchant(operator), "Bring them back")
    assert prices() == [32, 62, 155]


def test_a_list_that_was_followed_without_an_answer_about_vat_goes_on_and_asks_once(operator, file_hosts):
    hosted = file_hosts.file(edition(head="Wine,Price (GBP)"), "/list.csv")
    follow(hosted.url)
    hosted.body = edition(58, head="Wine,Price (GBP)")
    assert (check_link().error, prices(), len(alarms())) == ("", [32, 58, 155], 1)

    page = open_merchant(operator)
    assert QUESTIONS["tax"] in page.text
    publish(press(page, "Answer question"), tax="included")
    assert ({each.split()[-1] for each in offers()}, alarms()) == ({"included"}, [])


def fail_for_a_week(hosted):
    hosted.state = "deleted"
    check_link()
    PriceSource.shops.update(failures=20)
    let_pass(8)


def test_offers_are_unconfirmed_after_a_week_of_failures_and_return_with_their_date(operator, hosted):
    fail_for_a_week(hosted)
    assert reasons() == {EndReason.SHOP_UNREADABLE}
    hosted.state = "public"
    assert (check_link().error, age_in_days()) == ("", {8})
    assert offers() == ["32.00 GBP included", "62.00 GBP included", "155.00 GBP included"]


def test_an_upload_stands_in_for_a_failing_link_until_that_has_a_new_file(operator, hosted):
    fail_for_a_week(hosted)
    publish_upload(upload(operator, edition(58), merchant="Beta"))
    let_pass(8)
    assert (bool(check_link().error), prices()) == (True, [32, 58, 155])

    hosted.state = "public"
    assert (check_link().error, prices()) == ("", [32, 58, 155])
    hosted.body = edition(55)
    assert (check_link().error, prices()) == ("", [32, 55, 155])


@pytest.mark.parametrize(
    ("button", "undo"), [("Pause merchant", "Resume merchant"), ("Remove merchant", "Follow again")]
)
def test_a_merchant_with_a_link_goes_offline_and_returns_without_a_second_email(operator, hosted, button, undo):
    cast.alert("75", wine=Wine.objects.get(name__contains="Talbot"))
    hosted.body = edition(48)
    check_link()
    assert len(mail.outbox) == 1
    press(open_merchant(operator), button)
    assert (check_link().error, prices()) == ("", [])

    wait(press(open_merchant(operator), undo))
    assert (prices(), len(mail.outbox), CatalogueSettings.objects.get().offline) == ([32, 48, 155], 1, "")


def test_a_changed_answer_corrects_a_links_list_and_holds_for_its_next_edition(operator, file_hosts):
    hosted = file_hosts.file(edition(head="Wine,Price incl. VAT"), "/list.csv")
    publish(press(add(operator, hosted.url, currency="EUR"), "Change answers"), currency="GBP")
    assert (check_link().error, CatalogueFile.objects.count(), offers()[0]) == ("", 2, "32.00 GBP included")
    hosted.body = edition(58, head="Wine,Price incl. VAT")
    assert (check_link().error, offers()[1]) == ("", "58.00 GBP included")
