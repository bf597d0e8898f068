"""A paused shop keeps an offer for a week after we last saw it, unless its merchant sends us its prices."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.core import mail
from django.db.models import F
from django.utils import timezone

from jobs.testing import run_job
from pricing.feeds.arrivals import record_arrival
from pricing.following.sources import services
from pricing.models import AnyOffer, Wine
from tests.helpers import cast
from tests.helpers.model_shops.products import ShopWine, simple
from tests.helpers.model_shops.shopify import ShopifyShop
from tests.helpers.model_shops.woocommerce import WooCommerceShop

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


def paused(site, system):
    shop = system(site, [simple(11, 1, 40), simple(12, 1, 25), simple(13, 2, 30)])
    shop.follow()
    services.pause(source=shop.source, now=timezone.now())
    return shop


def pass_days(shop, days):
    age = timedelta(days=days)
    AnyOffer.objects.update(seen_at=F("seen_at") - age, occurred_at=F("occurred_at") - age)
    run_job("unconfirmed-offers")
    shop.settle()


def test_its_offers_lapse_after_a_week_and_only_a_true_cut_is_emailed_when_it_is_resumed(site):
    shop = paused(site, ShopifyShop)
    for wine in Wine.objects.all():
        cast.alert(None, kind="back", state="fired", owner="carol", wine=wine)
        cast.alert(24, wine=wine)
    pass_days(shop, 6)
    assert shop.offers() == {ShopWine(1): 25, ShopWine(2): 30}
    pass_days(shop, 2)
    assert shop.offers() == {}

    shop.products[2].variants[0].regular = Decimal(20)
    services.resume(source=shop.source)
    shop.settle()
    assert shop.offers() == {ShopWine(1): 25, ShopWine(2): 20}
    assert ["$20.00" in each.subject for each in mail.outbox] == [True]


@pytest.mark.parametrize(("system", "offers"), [(ShopifyShop, 2), (WooCommerceShop, 0)])
def test_webhooks_keep_its_offers_only_if_they_give_prices(site, system, offers):
    shop = paused(site, system)
    record_arrival(merchant=shop.merchant, system=shop.system, now=timezone.now())
    pass_days(shop, 8)
    assert len(shop.offers()) == offers


def test_its_merchants_own_price_list_counts_for_longer(site):
    shop = paused(site, ShopifyShop)
    shop.send_export()
    pass_days(shop, 8)
    assert len(shop.offers()) == 2
