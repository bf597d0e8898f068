"""What a merchant's newest word does not support is not emailed or sold, and its return is no news."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.core import mail
from django.db.models import F
from django.urls import reverse
from django.utils import timezone

from alerts.models import Alert
from jobs.testing import run_job, run_pending
from pricing.models import AnyOffer, HeldPrice, Listing, PriceHistory, RemovedPrice, Wine
from pricing.offers import release_held_prices
from tests.helpers import cast
from tests.helpers.catalogues.importing import HEAD, csv, prices, row, shelf, taken
from tests.helpers.catalogues.stages import _leave_no_stage  # noqa: F401
from tests.helpers.catalogues.watched_lists import subjects
from tests.helpers.pricing.admin import staff
from winecellar.purchases import selectors, services
from winecellar.purchases.models import StockItem

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
OTHERS = [row(n) for n in (2, 3, 4)]


@pytest.fixture(autouse=True)
def _wines():
    shelf(4)


def send(*rows, shop="082", head=HEAD, days_ago=0, **how):
    hours = (timezone.now() - cast.NOW) / timedelta(hours=1) - 24 * days_ago
    return taken(cast.merchant(shop, f"Shop {shop}"), csv(*rows, head=head), hours=hours, **how)


def watch(target="50", **fields):
    run_pending()
    mail.outbox = []
    return cast.alert(target, wine=Wine.objects.get(pk="wn_1"), **fields)


def for_sale():
    item, _ = StockItem.objects.get_or_create(
        merchant_id="mch_082", wine_id="wn_1", defaults={"price": 45, "currency": "USD", "on_hand": 6}
    )
    return services._lock_item(item_id=item.pk, buyer_id=cast.person().pk, token="x", now=timezone.now()).free


@pytest.mark.cases(4)
@pytest.mark.parametrize("fault", [[], [row(1, "#N/A")], [row(1, 45, size="Jeroboam")], [row(1, 4500)]])
@pytest.mark.parametrize("other_price", [48, 70, None])
def test_a_bad_day_sends_no_news(fault, other_price):
    send(row(1, 45), *OTHERS, days_ago=30)
    if other_price:
        send(row(1, other_price), shop="083", days_ago=30)
    watch(None, kind="any", owner="bob")
    watch(None, kind="low", owner="charlie")
    watch(None, kind="back", state="fired", owner="dora")
    watch("50", state="fired")
    Alert.objects.filter(state="fired").update(last_notified_price=45)

    send(*fault, *OTHERS)
    assert not AnyOffer.objects.filter(merchant="mch_082", wine="wn_1", withdrawn_at=None)
    assert (subjects(), for_sale()) == ([], 0)
    send(row(1, 45), *OTHERS)
    assert (subjects(), for_sale(), HeldPrice.objects.count()) == ([], 6, 0)
    send(row(1, 39), *OTHERS)
    assert len(subjects()) == 3


def test_a_wine_that_has_been_gone_for_over_a_month_is_back_in_stock():
    send(row(1, 45), *OTHERS, days_ago=60)
    watch("50", state="fired")
    Alert.objects.update(last_notified_price=45)
    for days_ago in (50, 40):
        send(*OTHERS, days_ago=days_ago)
        assert subjects() == []
    send(row(1, 45), *OTHERS)
    assert len(subjects()) == 1


def test_a_corrected_typo_takes_the_false_price_offline_until_its_release(client):
    send(row(1, "15.40"))
    for _ in range(2):
        send(row(1, 154))
    held = HeldPrice.objects.get()
    assert (prices(), for_sale(), selectors.get_item(StockItem.objects.get().pk).free) == ({}, 0, 0)
    staff(client, "view_heldprice")
    for page in (reverse("admin:pricing_heldprice_changelist"), f"/admin/pricing/heldprice/{held.pk}/change/"):
        assert "offer of that wine is unconfirmed" in client.get(page).text
    release_held_prices.release(held_id=held.pk, by="test", now=timezone.now())
    assert prices() == {"wn_1": "154.00"}


def test_a_held_price_no_longer_waits_once_its_row_has_gone():
    send(row(1, 20), *OTHERS)
    send(row(1, 2000), *OTHERS)
    send(*OTHERS)
    assert not HeldPrice.objects.exists()


def test_an_upgrade_ends_an_offer_whose_new_price_is_held_and_drops_a_replaced_one():
    send(row(1, 20), row(2, 20))
    for wine_id, seconds in (("wn_1", 1), ("wn_2", -60)):
        at = timezone.now() + timedelta(seconds=seconds)
        HeldPrice.objects.create(merchant_id="mch_082", wine_id=wine_id, price_usd=2000, occurred_at=at)
    run_job("unsupported-offers")
    assert (prices(), HeldPrice.objects.get().wine_id) == ({"wn_2": "20.00"}, "wn_1")


@pytest.mark.parametrize(("hours_left", "is_over"), [(-1, True), (1, False)])
def test_a_sale_is_not_emailed_or_sold_after_its_end(hours_left, is_over):
    head = f"{HEAD},sale price,sale price effective date"
    send(f"{row(1, 60)},,", head=head, days_ago=2)
    watch("50")
    end = timezone.now() + timedelta(hours=hours_left)
    send(f"{row(1, 60)},40,2020-01-01/{end.isoformat()}", head=head, days_ago=1)
    assert (not subjects(), not for_sale()) == (is_over, is_over)
    run_job("expired-offers")
    assert AnyOffer.objects.filter(withdrawn_at=F("lapsed_at")).exists() is is_over
    send(f"{row(1, 60)},,", head=head)
    assert (prices(), Listing.objects.get().ends_at) == ({"wn_1": "60.00"}, None)


def test_a_google_item_ends_when_it_expires():
    end = timezone.now() - timedelta(hours=1)
    item = "<g:id>1</g:id><title>Cuvée 1 2019 75cl</title><g:price>40 USD</g:price>"
    item += f"<g:expiration_date>{end.isoformat()}</g:expiration_date>"
    feed = f'<rss xmlns:g="http://base.google.com/ns/1.0"><item>{item}</item></rss>'
    taken(cast.merchant(), feed.encode(), name="feed.xml")
    assert prices() == {"wn_1": "40.00"}
    run_job("expired-offers")
    assert prices() == {}


def test_corrected_columns_replace_their_prices_in_the_history_and_are_no_drop():
    head = "id,title,size,vintage,a,currency,b"
    wrong = {"": {"a": "", "b": "price"}}
    send(f"{row(1, 40)},90", f"{row(2, 30)},80", head=head, days_ago=3, chosen_columns=wrong)
    send(f"{row(1, 40)},95", head=head, days_ago=2, smallest_share=1)
    watch(None, kind="any")
    file = send(f"{row(1, 40)},95", head=head, chosen_columns={"": {"a": "price", "b": ""}})
    assert (file.read_with.is_correction, subjects()) == (True, [])
    assert set(PriceHistory.objects.values_list("wine", "price_usd")) == {("wn_1", Decimal(40)), ("wn_2", Decimal(30))}
    assert RemovedPrice.objects.count() == 3


@pytest.mark.parametrize(("columns", "cells"), [("new,currency,a", "x"), ("new,currency,a,old", "x,40")])
def test_corrected_columns_keep_the_history_if_the_earlier_lists_lacked_the_new_price_column(columns, cells):
    head = "id,title,size,vintage,old,currency,a"
    for days_ago, price in ((3, 45), (2, 40)):
        send(f"{row(1, price)},x", head=head, days_ago=days_ago, chosen_columns={"": {"old": "price", "a": ""}})
    run_pending()
    chosen = {"": {"new": "price", "old": "", "a": "category"}}
    file = send(f"{row(1, 42)},{cells}", head=f"id,title,size,vintage,{columns}", chosen_columns=chosen)
    assert (file.read_with.is_correction, prices(), RemovedPrice.objects.count()) == (True, {"wn_1": "42.00"}, 0)


def test_corrected_columns_keep_the_history_of_offers_that_they_do_not_change():
    head = f"{HEAD},a"
    send(f"{row(1, 45)},x", head=head, days_ago=3)
    send(f"{row(1, 40)},x", head=head, days_ago=2)
    run_pending()
    file = send(f"{row(1, 40)},x", head=head, chosen_columns={"": {"a": "category"}})
    assert (file.read_with.is_correction, PriceHistory.objects.count()) == (True, 2)
