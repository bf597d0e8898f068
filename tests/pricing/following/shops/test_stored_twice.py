"""The backfill joins the listings that 0.8.0 has stored for an export and for a webhook, and emails nobody."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.core import mail
from django.db.models import F
from django.utils import timezone

from jobs.testing import run_job
from pricing.corrections import services as corrections
from pricing.following.shops.webhook_fields import ShopUpdate
from pricing.following.webhooks.updates import record_update
from pricing.models import Listing, PriceHistory, Wine
from pricing.names.listed import ListedPrice, read_listing
from tests.helpers import cast
from tests.helpers.model_shops.products import ShopWine, simple
from tests.helpers.model_shops.shopify import ShopifyShop
from tests.helpers.model_shops.woocommerce import WooCommerceShop

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
BOTTLE = ShopWine(1, 750)


def forget_products():
    """Leaves the listings as 0.8.0 has stored them."""
    Listing.objects.update(system_id="", handle="", shown_price=None)


def record_as_0_8_did(shop, product):
    """It published the price of each webhook."""
    if shop.system == "shopify":
        shop.report_product(product)
        return
    system_id, now = f"woocommerce/{product.id}", timezone.now()
    listed = read_listing(product.name)
    price = ListedPrice(system_id, listed, product.variants[0].entered, "USD", now, system_id=system_id)
    record_update(shop.merchant, ShopUpdate([price], None, now), {}, now)


@pytest.fixture(params=[WooCommerceShop, ShopifyShop])
def shop(request, site):
    """Has exported a wine on sale at $35, and has since sent its webhook with $45."""
    shop = request.param(site, [wine := simple(11, 1, 45), simple(13, 2, 20)])
    wine.variants[0].sale = Decimal(35)
    shop.send_export()
    forget_products()
    wine.variants[0].sale = None
    record_as_0_8_did(shop, wine)
    shop.settle()
    forget_products()
    assert Listing.objects.count() == 3
    return shop


def convert(shop):
    run_job("shop-products")
    shop.settle()


def test_the_copies_become_one_listing_that_both_ways_find(shop):
    cast.alert("38", wine=Wine.objects.get(name__endswith=" 1"))
    history = list(PriceHistory.objects.values_list("pk", flat=True))
    convert(shop)
    convert(shop)
    assert sorted(Listing.objects.values_list("source_id", "price")) in (
        [("11", 45), ("13", 20)],
        [("sku-11", 45), ("sku-13", 20)],
    )
    assert list(PriceHistory.objects.values_list("pk", flat=True)) == history

    record_as_0_8_did(shop, shop.products[1])
    shop.report_deletion(shop.products[0])
    shop.settle()
    assert (Listing.objects.count(), shop.offers(), mail.outbox) == (2, {ShopWine(2, 750): 20}, [])


def test_an_offer_that_a_copy_has_taken_over_ends(shop):
    """0.8.0 gave the offer of a wine that had sold out to its copy."""
    from_webhook = Listing.objects.filter(source_id__contains="/")
    from_webhook.update(price=None, occurred_at=F("occurred_at") + timedelta(microseconds=1))
    from_webhook.get().wine.all_offers.update(price_usd=35)
    convert(shop)
    assert BOTTLE not in shop.offers()
    assert mail.outbox == []


def test_the_wine_that_an_operator_has_chosen_stays(shop):
    exported = Listing.objects.get(source_id__in=["11", "sku-11"])
    chosen = cast.wine("9", name="Réserve 9", producer="Domaine Essai", vintage=2019)
    corrections.move_listings(listing_ids=[exported.pk], wine_id=exported.wine_id, to_id=chosen.pk, now=timezone.now())
    convert(shop)
    assert shop.offers() == {ShopWine(9, 750): 45, ShopWine(2, 750): 20}
    record_as_0_8_did(shop, shop.products[0])
    assert Listing.objects.values_list("pk", "wine", "matched_by").get(price=45) == (exported.pk, chosen.pk, "person")
