"""What an operator does with a merchant neither loses its link's new edition nor makes an old price look new."""

import pytest

from pricing.models import PriceSource
from tests.helpers.catalogues.uploading import press
from tests.helpers.catalogues.uploading import publish as publish_upload
from tests.helpers.sources.linking import (
    add,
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
