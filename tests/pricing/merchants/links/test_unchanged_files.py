"""A link's file is imported only when it changes. That must leave no price that reading it daily would have mended."""

from datetime import timedelta

import pytest
from django.core import mail
from django.utils import timezone
from django.utils.http import http_date

from jobs.testing import run_pending
from pricing.models import AnyOffer, CatalogueFile, Merchant, PriceHistory, Wine
from tests.helpers import cast
from tests.helpers.catalogues.importing import csv
from tests.helpers.catalogues.uploading import offers, press
from tests.helpers.pages.forms import open_form
from tests.helpers.sources.linking import (
    MONTROSE,
    TALBOT,
    add,
    check_link,
    edition,
    let_pass,
    open_merchant,
    prices,
    wait,
)

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
DAY = timedelta(days=1)
PLAIN = "Wine,Price"


@pytest.mark.parametrize("state", ["public", "deleted"])
@pytest.mark.parametrize(
    ("button", "undo"), [("Pause merchant", "Resume merchant"), ("Remove merchant", "Follow again")]
)
def test_the_prices_from_before_a_pause_wait_for_the_link(operator, file_hosts, button, undo, state):
    hosted = file_hosts.file(edition(48), "/list.csv")
    add(operator, hosted.url)
    press(open_merchant(operator), button)
    let_pass(20)
    hosted.body, hosted.state = edition(70), state
    cast.alert("75", wine=Wine.objects.get(name__contains="Talbot"))  # in dollars
    run_pending()

    page = press(open_merchant(operator), undo)
    assert prices() == []
    wait(page)
    assert (prices(), mail.outbox) == ([32, 70, 155] if state == "public" else [], [])


@pytest.mark.parametrize(("begins", "ends", "price"), [(-2, 9, 50), (-30, -2, 62)])
def test_an_old_file_has_todays_price_if_its_sale_has_begun_or_ended(operator, file_hosts, begins, ends, price):
    now = timezone.now()
    dates = f"{now + begins * DAY:%Y-%m-%dT%H:%MZ}/{now + ends * DAY:%Y-%m-%dT%H:%MZ}"
    data = csv(f"1,{TALBOT},62 GBP,50 GBP,{dates}", head="id,title,price,sale_price,sale_price_effective_date")
    changed_at = http_date((now - 10 * DAY).timestamp())
    add(operator, file_hosts.site.shows("/feed.csv", data, headers={"Last-Modified": changed_at}), tax="included")
    assert prices() == [price]


@pytest.fixture
def in_merchants_terms(operator, file_hosts):
    Merchant.objects.create(
        pk="mch_1", name="Beta", currency="EUR", tax="included", default_size_ml=750, adds_wines=True
    )
    hosted = file_hosts.file(csv(f"{TALBOT},70", head=PLAIN), "/list.csv")
    add(operator, hosted.url)
    hosted.body = csv(f"{TALBOT},62", head=PLAIN)
    check_link()


@pytest.mark.parametrize(
    ("change", "offer", "history"),
    [
        ({"currency": "GBP"}, "62.00 GBP included", {(70, "EUR"), (62, "GBP")}),
        ({"tax": "excluded"}, "62.00 EUR excluded", {(70, "EUR"), (62, "EUR")}),
    ],
)
def test_a_change_to_the_merchant_reaches_its_unchanged_file_once(in_merchants_terms, change, offer, history):
    seen_at = AnyOffer.objects.get().seen_at
    Merchant.objects.update(**change)
    for _ in range(2):
        assert (check_link().error, offers(), CatalogueFile.objects.count()) == ("", [offer], 3)
    assert set(PriceHistory.objects.values_list("native_price", "native_currency")) == history
    assert AnyOffer.objects.get().seen_at - seen_at < timedelta(milliseconds=1)


def test_an_answer_for_the_next_list_leaves_the_unchanged_file_alone(operator, in_merchants_terms):
    form = open_form(operator, "/admin/pricing/cataloguesettings/mch_1/change/", "Save")
    form.send(operator, currency="GBP", since="next")
    assert (check_link().error, offers()) == ("", ["62.00 EUR included"])


@pytest.mark.parametrize("row", [f"1,{TALBOT},1.2.3", "1,,70"])
def test_a_price_from_before_a_pause_does_not_stand_in_for_an_unreadable_row(operator, file_hosts, row):
    head, other = "SKU,Wine,Price incl. VAT (GBP)", f"2,{MONTROSE},155"
    hosted = file_hosts.file(csv(f"1,{TALBOT},48", other, head=head), "/list.csv")
    add(operator, hosted.url)
    press(open_merchant(operator), "Pause merchant")
    hosted.body = csv(row, other, head=head)
    wait(press(open_merchant(operator), "Resume merchant"))
    assert (check_link().error, prices()) == ("", [155])
