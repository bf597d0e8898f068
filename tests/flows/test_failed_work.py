"""No page goes on waiting for work that is a dead letter or is gone, and each goes on after a redrive."""

from unittest import mock

import pytest
from django.db import OperationalError, transaction
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from alerts.deliver.channels import services as channels
from alerts.models import Alert, ChannelDelivery
from alerts.services import check_again
from jobs.dead_letters import services as dead_letters
from jobs.dead_letters.filters import Selection
from jobs.errors import PermanentError
from jobs.failed_work import Work, find_failure
from jobs.models import DeadLetter, Delivery
from jobs.models.dead_letters import DeadLetterDecision
from jobs.tasks.messages import import_task
from jobs.testing import run_pending
from pricing.catalogues import files
from pricing.feeds.credentials import create_key
from pricing.following.sources import services as sources
from pricing.models import CatalogueFile
from pricing.previews import drafts
from tests.helpers import cast
from tests.helpers.catalogues.importing import csv
from tests.helpers.catalogues.uploading import offers, press, reload, sign_in, upload
from tests.helpers.cellars.photos.cast import BLANK, READING
from tests.helpers.pasted.user import signed_in, text_of
from tests.helpers.purchases.cast import buy, buyer, stock
from tests.helpers.purchases.pages import buyers_page
from tests.helpers.purchases.provider import provider
from tests.helpers.sources.following import check, preview
from tests.helpers.sources.servers import open_shop
from winecellar.cellars.photos import selectors as photo_selectors
from winecellar.cellars.photos import services as photos

__all__ = ["open_shop", "provider"]
pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
HEAD = "Wine,Price incl. VAT (EUR)"
LIST = csv("Aldaro Pauillac 2016,80", head=HEAD)
CAUSE = "permission denied for table secret"
ANY_HANDLER = "jobs.messages.Message.number"  # fails before the handler can save an error, as a crash does
IMPORTS, REDRIVES = "catalogue-refresh", "dead-letter-redrive"


@pytest.fixture
def operator(client):
    return sign_in(client, "view_cataloguefile", "change_pricesource", "view_deadletter", "view_redrive")


def fail(subscription, function):
    """Makes dead letters of the subscription's messages, and returns the last."""
    with mock.patch(function, side_effect=PermanentError(CAUSE)):
        run_pending(subscription, raise_errors=False)
    return DeadLetter.objects.filter(subscription_name=subscription).latest("pk")


def fail_import():
    return fail(IMPORTS, "pricing.catalogues.handler.run")


def start_redrive(dead_letter):
    selection, kind = Selection(ids=(dead_letter.pk,)), DeadLetterDecision.REDRIVE
    return dead_letters.redrive(selection=selection, kind=kind, by="ops", note="Fixed.", now=timezone.now()).redrive


def discard(dead_letter):
    dead_letters.discard(selection=Selection(ids=(dead_letter.pk,)), by="ops", note="No.", now=timezone.now())


def waits(page):
    return any(sign in page.text for sign in ("progress.js", "redrive.js", 'http-equiv="refresh"'))


def links_to(page, dead_letter):
    return f'href="{reverse("admin:jobs_deadletter_change", args=[dead_letter.pk])}"' in page.text


def explains(page, dead_letter):
    return CAUSE in page.text and links_to(page, dead_letter) and not waits(page)


def report_page(client):
    return client.get(reverse("admin:pricing_cataloguefile_change", args=[CatalogueFile.objects.get().pk]))


def test_a_failed_import_is_explained_to_operators_until_it_is_redriven(operator):
    page = press(upload(operator, LIST), "Publish prices")
    assert waits(page)
    dead_letter = fail_import()
    assert explains(reload(page), dead_letter)
    assert explains(operator.get("/shops"), dead_letter)
    assert explains(report_page(operator), dead_letter)
    assert "Import failed" in operator.get("/shops").text
    assert "Import failed" in operator.get(reverse("admin:pricing_cataloguefile_changelist")).text

    start_redrive(dead_letter)
    assert waits(reload(page))
    run_pending(REDRIVES)
    assert waits(reload(page))
    assert waits(report_page(operator))
    run_pending(IMPORTS)
    assert "failed" not in text_of(reload(page))
    assert offers() == ["80.00 EUR included"]


def test_only_staff_who_may_see_dead_letters_see_the_error(client):
    page = press(upload(sign_in(client), LIST), "Publish prices")
    dead_letter = fail_import()
    assert f"Ask an administrator to look at dead letter {dead_letter.pk}" in text_of(reload(page))
    assert CAUSE not in reload(page).text


def test_the_next_list_does_not_wait_for_a_discarded_import(operator):
    page = press(upload(operator, LIST), "Publish prices")
    discard(fail_import())
    assert "was discarded. Upload the list again." in text_of(reload(page))
    press(upload(operator, csv("Aldaro Pauillac 2016,70", head=HEAD)), "Publish prices")
    run_pending(IMPORTS)
    assert offers() == ["70.00 EUR included"]


def test_work_that_has_finished_since_its_row_was_read_has_not_failed(operator):
    press(upload(operator, LIST), "Publish prices")
    waiting = CatalogueFile.objects.get()
    run_pending(IMPORTS)
    assert files.find_import_failure(waiting) is None


def test_an_import_that_waits_for_its_retry_has_not_failed(operator):
    page = press(upload(operator, LIST), "Publish prices")
    with mock.patch("pricing.catalogues.handler.run", side_effect=ValueError):
        run_pending(IMPORTS, raise_errors=False)
    assert waits(reload(page))


def test_another_message_of_the_same_key_does_not_count(operator):
    press(upload(operator, LIST), "Publish prices")
    command = files.import_command(CatalogueFile.objects.get())
    other = Work([command.type], command.key, {"file_id": 0})
    assert find_failure(other, waiting=CatalogueFile.objects.all())


def test_the_report_of_a_file_that_was_not_queued_waits_for_nothing(operator):
    now = timezone.now()
    files.receive(merchant=cast.merchant(), name="shop.csv", data=[LIST], as_of=now, send=False, by="check", now=now)
    assert not waits(report_page(operator))
    assert "Not published" in report_page(operator).text


def test_a_merchant_is_told_to_send_a_failed_file_again():
    key = create_key(merchant=cast.merchant(), note="", now=timezone.now())[1]
    client = Client(headers={"Authorization": f"Bearer {key}"})
    address = client.put("/feeds/v1/catalogues", LIST, "text/csv").json()["report"]
    dead_letter = fail_import()
    report = client.get(address)
    assert report.json()["status"] == "refused"
    assert "send the file again" in report.json()["error"]
    assert CAUSE not in report.text
    start_redrive(dead_letter)
    assert client.get(address).json()["status"] == "uploaded"


def test_a_worker_reads_an_upload_whose_request_was_interrupted(operator):
    operator.raise_request_exception = False
    with mock.patch.object(drafts, "read", side_effect=OperationalError):
        assert upload(operator, LIST).status_code >= 500
    run_pending("tasks-default", delayed=True)
    assert drafts.load_preview(CatalogueFile.objects.get())


def test_a_preview_that_failed_is_explained_and_can_be_tried_again(operator):
    with mock.patch.object(drafts, "BYTES_IN_REQUEST", 0):
        page = upload(operator, LIST)
    assert waits(page)
    dead_letter = fail("tasks-default", "pricing.previews.drafts.read")
    assert explains(reload(page), dead_letter)
    assert "Publish prices" in press(reload(page), "Try again").text


def test_a_draft_without_a_task_is_read_when_its_file_is_uploaded_again(operator):
    with mock.patch.object(drafts, "BYTES_IN_REQUEST", 0):
        page = upload(operator, LIST)
    Delivery.objects.all().delete()
    assert "no longer queued. Try again." in text_of(reload(page))
    assert not waits(reload(page))
    assert "Publish prices" in upload(operator, LIST).text


@pytest.mark.parametrize("function", ["pricing.following.handler.check_any", ANY_HANDLER])
def test_a_shop_whose_preview_failed_is_explained(operator, function):
    source = sources.read_for_preview(address="https://shop.example")
    page = operator.get(reverse("followed-shop", args=[source.pk]))
    assert waits(page)
    dead_letter = fail("source-checking", function)
    assert explains(reload(page), dead_letter)
    assert explains(operator.get("/shops"), dead_letter)
    assert waits(press(reload(page), "Try again"))


def test_a_followed_shop_whose_import_failed_is_explained_and_imported_at_its_next_check(operator, open_shop):
    source = preview(open_shop(currency="EUR"))
    sources.follow(source=source, now=timezone.now())
    page = operator.get(reverse("shop-wines", args=[source.pk]))
    assert waits(page)
    dead_letter = fail_import()
    assert explains(reload(page), dead_letter)
    assert explains(operator.get("/shops"), dead_letter)
    assert "Has a problem" in operator.get("/shops").text
    discard(dead_letter)
    check(source)
    assert offers()


def test_a_redrive_whose_own_command_failed_says_so(operator):
    upload_page = press(upload(operator, LIST), "Publish prices")
    page = operator.get(reverse("admin:jobs_redrive_change", args=[start_redrive(fail_import()).pk]))
    assert waits(page)
    dead_letter = fail(REDRIVES, "jobs.dead_letters.redrive.step")
    assert links_to(reload(page), dead_letter)
    assert not waits(reload(page))
    start_redrive(dead_letter)
    assert waits(reload(page))
    run_pending(REDRIVES, IMPORTS)
    assert not waits(reload(upload_page))


def test_a_pasted_page_whose_reading_failed_can_be_pasted_again():
    alice = signed_in()
    page = alice.post("/alerts/add", {"url": "https://shop.example/wine"}, follow=True)
    assert waits(page)
    fail("page-reading", ANY_HANDLER)
    assert "error on our side. Please try again." in text_of(reload(page))
    assert not waits(reload(page))
    assert CAUSE not in reload(page).text
    assert waits(alice.post("/alerts/add", {"url": "https://shop.example/wine"}, follow=True))


def test_photos_whose_reading_failed_say_so_and_hold_up_no_other():
    alice = signed_in()

    def submit():
        return photos.submit_photo(user_id=cast.person().pk, file=BLANK, now=timezone.now())

    sent = [submit() for _ in range(photos.MAX_WAITING_OF_USER)]
    page = alice.get(reverse("photo", args=[sent[-1].pk]))
    assert waits(page)
    dead_letter = fail(READING, "winecellar.cellars.photos.tasks._read")
    assert "Please try again, or search by name." in text_of(reload(page))
    assert not waits(reload(page))
    assert photo_selectors.count_ahead(submit()) == 0
    start_redrive(dead_letter)
    assert waits(reload(page))


def test_an_alert_whose_check_failed_says_so():
    alice, alert = signed_in(), cast.alert(state="pending")
    with transaction.atomic():
        check_again([alert])
    page = alice.get(reverse("alert", args=[alert.pk]))
    assert waits(page)
    dead_letter = fail("alert-matching", "alerts.matching.handler.read_trigger")
    assert "Pause and resume it to try again." in text_of(reload(page))
    assert not waits(reload(page))
    assert "Check failed" in text_of(alice.get("/alerts"))
    start_redrive(dead_letter)
    assert waits(reload(page))
    run_pending(REDRIVES, "alert-matching")
    assert Alert.objects.get().state == "armed"


def test_a_channel_test_that_failed_says_so_and_can_be_sent_again():
    alice = signed_in()
    channel, _ = channels.add_webhook(user_id=cast.person().pk, url="https://hooks.example.org/in", now=timezone.now())
    channels.send_test(channel=channel, now=timezone.now())
    page = alice.get(reverse("notification-settings"))
    assert "Your test is in progress" in page.text
    fail("channel-delivery", ANY_HANDLER)
    assert "error on our side. Please send another." in text_of(reload(page))
    assert channels.send_test(channel=channel, now=timezone.now())
    assert ChannelDelivery.objects.count() == 1
    assert "Your test is in progress" in reload(page).text


def test_a_purchase_whose_charge_failed_says_so(provider):
    purchase = buy(buyer(provider), stock())
    assert "We are charging your card" in buyers_page(purchase)
    dead_letter = fail("purchase-payment", ANY_HANDLER)
    assert "complete the payment because of an error on our side" in buyers_page(purchase)
    assert "We are charging your card" not in buyers_page(purchase)
    assert "Payment in progress" not in buyers_page(purchase)
    start_redrive(dead_letter)
    assert "We are charging your card" in buyers_page(purchase)
    run_pending(REDRIVES, "purchase-payment")
    fail("purchase-mail", ANY_HANDLER)
    assert "Your order is paid, but we couldn’t send an email" in buyers_page(purchase)


def test_a_queued_reading_with_the_tasks_former_path_still_makes_the_preview(operator):
    with mock.patch.object(drafts, "BYTES_IN_REQUEST", 0):
        page = upload(operator, LIST)
    Delivery.objects.all().delete()
    import_task("pricing.uploads.previews.read_draft").enqueue(CatalogueFile.objects.get().pk)
    run_pending("tasks-default")
    assert "Publish prices" in reload(page).text
