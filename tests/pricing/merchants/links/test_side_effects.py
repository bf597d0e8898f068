"""What an operator does with a merchant neither loses its link's new edition nor makes an old price look new."""

import pytest
from django.utils import timezone

from pricing.following.sources import services as sources
from pricing.models import AnyOffer, CatalogueSettings, PriceSource
from tests.helpers.catalogues.importing import csv
from tests.helpers.catalogues.uploading import press, upload
from tests.helpers.catalogues.uploading import publish as publish_upload
from tests.helpers.sources.linking import (
    HEAD,
    MEYNEY,
    MONTROSE,
    add,
    alarms,
    check_link,
    edition,
    let_pass,
    open_merchant,
    prices,
    wait,
)

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
WITHOUT_VAT = "Wine,Price (GBP)"


@pytest.fixture
def hosted(operator, file_hosts):
    file = file_hosts.file(edition(), "/list.csv")
    add(operator, file.url)
    return file


def remove_and_follow_again(operator):
    press(open_merchant(operator), "Remove merchant")
    wait(press(open_merchant(operator), "Follow again"))


def fail_for_a_week(hosted):
    hosted.state = "deleted"
    check_link()
    PriceSource.shops.update(failures=20)
    let_pass(8)
    hosted.state = "public"


def test_an_old_list_cannot_be_confirmed_while_a_new_edition_waits(operator, hosted):
    let_pass(31)
    earlier_page = open_merchant(operator)
    hosted.body = edition(48, head=WITHOUT_VAT)
    check_link()
    assert "Confirm these prices" not in open_merchant(operator).text

    wait(press(earlier_page, "Confirm these prices"))
    publish_upload(operator.get(f"/shops/lists/{PriceSource.shops.get().file_id}"), tax="included")
    assert prices() == [32, 48, 155]


def test_a_correction_in_preview_does_not_hide_a_waiting_edition(operator, hosted):
    hosted.body = edition(48, head=WITHOUT_VAT)
    waiting_id = check_link().file_id
    correction = press(open_merchant(operator), "Change answers").context["file"]
    page = open_merchant(operator)
    assert [f'/shops/lists/{pk}"' in page.text for pk in (waiting_id, correction.pk)] == [True, True]


def test_the_offers_of_a_removed_link_return_with_their_old_date(operator, hosted):
    let_pass(20)
    remove_and_follow_again(operator)
    ages = {(timezone.now() - offer.seen_at).days for offer in AnyOffer.objects.all()}
    assert (prices(), ages) == ([32, 62, 155], {20})


def test_the_offers_of_a_removed_link_return_however_it_is_followed_again(operator, hosted):
    press(open_merchant(operator), "Pause merchant")
    press(open_merchant(operator), "Remove merchant")
    sources.follow(source=PriceSource.shops.get(), now=timezone.now())
    assert (check_link().error, prices(), CatalogueSettings.objects.get().offline) == ("", [32, 62, 155], "")


def test_the_offers_of_a_link_that_was_removed_while_it_failed_return_once_it_works(operator, hosted):
    fail_for_a_week(hosted)
    remove_and_follow_again(operator)
    assert prices() == [32, 62, 155]


def test_an_edition_that_waited_when_its_merchant_was_removed_waits_again(operator, hosted):
    publish_upload(upload(operator, edition(58), merchant="Beta"))
    hosted.body = edition(48, head=WITHOUT_VAT)
    check_link()
    remove_and_follow_again(operator)
    assert len(alarms()) == 1


def test_a_wine_that_left_the_list_while_its_link_failed_does_not_return(operator, hosted):
    fail_for_a_week(hosted)
    hosted.body = csv(f"{MONTROSE},155", f"{MEYNEY},32", head=HEAD)
    check_link()
    PriceSource.shops.update(failures=1)
    assert (check_link().error, prices()) == ("", [32, 155])
