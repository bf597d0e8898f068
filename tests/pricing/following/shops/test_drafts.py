"""A product that has never been public adds no wine, and the upgrade retires the wines that drafts have added."""

import pytest
from django.contrib.admin.models import CHANGE, LogEntry
from django.core import mail
from django.utils import timezone

from alerts.models import Alert
from jobs.testing import run_job
from pricing.following.shops.webhook_fields import ShopUpdate
from pricing.following.webhooks.updates import record_update
from pricing.models import IN_CATALOGUE, Listing, Wine
from pricing.names.listed import ListedPrice, read_listing
from tests.helpers import cast
from tests.helpers.model_shops.products import simple, with_sizes
from tests.helpers.model_shops.shop import bottle_of, watch_vintages
from tests.helpers.model_shops.shopify import ShopifyShop
from tests.helpers.model_shops.woocommerce import WooCommerceShop
from tests.helpers.pricing.admin import staff
from winecellar.cellars.models import Bottle, Cellar, Consumption

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


def listed_cuvees():
    return {bottle_of(wine).cuvee for wine in Wine.objects.filter(IN_CATALOGUE)}


@pytest.mark.parametrize(("system", "is_followed"), [(WooCommerceShop, True), (ShopifyShop, False)])
def test_a_duplicate_adds_no_wine_and_arrives_when_it_is_published(site, client, system, is_followed):
    shop = system(site, [original := with_sizes(20, 1, 30, 64)])
    if is_followed:
        shop.follow()
    else:
        shop.report_creation(original)
    watch_vintages(Wine.objects.get(size_ml=750))

    duplicate = with_sizes(30, 1, 30, 64, status="draft", draft_name=f"{original.name} (Copy)")
    shop.products.append(duplicate)
    shop.report_creation(duplicate)
    shop.settle()
    run_job("waiting-listings")
    assert Wine.objects.count() == 2
    staff(client, "view_listing")
    assert ("(Copy)" in client.get("/admin/pricing/listing/").text) is (system is ShopifyShop)
    assert "(Copy)" not in client.get("/admin/pricing/listing/?state=waiting").text

    mail.outbox = []
    duplicate.status, duplicate.draft_name, duplicate.year = "publish", "", 2021
    shop.report_product(duplicate)
    shop.settle()
    assert (shop.offers(), Wine.objects.count()) == (shop.best_prices(), 4)
    [email] = mail.outbox
    assert "Cuvée 1 2021" in email.subject


@pytest.mark.parametrize("system", [WooCommerceShop, ShopifyShop])
@pytest.mark.cases(1)
def test_an_export_adds_the_wine_of_a_sold_out_product_but_not_of_a_draft(site, system):
    shop = system(site, [simple(11, 1, 30), sold_out := simple(12, 2, 30), draft := simple(13, 3, 30, status="draft")])
    sold_out.variants[0].stock = 0
    assert shop.send_export().unmatched == 0
    assert listed_cuvees() == {1, 2}

    draft.status = "publish"
    shop.send_export()
    assert shop.offers() == shop.best_prices()

    for product in shop.products:
        product.status = "draft"
    shop.send_export()
    assert shop.offers() == {}


@pytest.mark.parametrize("system", [WooCommerceShop, ShopifyShop])
@pytest.mark.cases(1)
def test_a_sold_out_product_gets_its_wine_from_the_list_or_a_webhook(site, system):
    listed, reported = simple(11, 1, 30), with_sizes(20, 2, 30, 64)
    for variant in (*listed.variants, *reported.variants):
        variant.stock = 0
    shop = system(site, [listed])
    shop.follow()
    assert listed_cuvees() == {1}

    shop.products.append(reported)
    shop.report_creation(reported)
    shop.settle()
    shop.pass_minutes(15)
    assert (listed_cuvees(), shop.offers()) == ({1, 2}, {})


@pytest.mark.parametrize("system", [WooCommerceShop, ShopifyShop])
@pytest.mark.cases(1)
def test_a_public_product_without_a_price_gets_its_wine(site, system):
    shop = system(site, [simple(11, 1, 30), simple(12, 2, 0), sold_out := simple(13, 3, 0)])
    sold_out.variants[0].stock = 0
    shop.follow()
    shop.products.append(reported := simple(14, 4, 0))
    shop.report_product(reported)
    shop.products.append(simple(15, 5, 0))
    shop.send_export()
    assert listed_cuvees() == {1, 2, 3, 4, 5}


def store_as_0_10_did(shop, product):
    """Stores the name and the link in the webhook of a sold-out product's first variant."""
    variant, now = product.variants[0], timezone.now()
    system_id, link = f"woocommerce/{variant.id}", {"url": shop.permalink(product, variant)}
    listed = read_listing(product.name, size=variant.size)
    price = ListedPrice(system_id, listed, None, "USD", now, system_id=system_id, offer_details=link)
    record_update(shop.merchant, ShopUpdate([price], None, now), {}, now)


def add_as_0_10_did(shop, product):
    """Stores a draft whose first variant has a wine that has never had an offer, and returns that wine."""
    variant = product.variants[0]
    variant.stock = 0
    store_as_0_10_did(shop, product)
    product.status = "draft"
    store_as_0_10_did(shop, product)
    return Listing.objects.get(system_id=f"woocommerce/{variant.id}").wine


def test_the_upgrade_retires_only_the_unused_wines_of_drafts(site):
    shop = WooCommerceShop(site, [])
    cast.described(cast.wine("1", name="Cuvée 1", producer="Domaine Essai", vintage=2019))
    uses = ["added by an operator", "edited", "alert", "ticked", "bottle", "note", "sold out", "unused", "renamed"]
    drafts = {use: simple(10 + number, number, 30) for number, use in enumerate(uses, start=1)}
    wines = {use: add_as_0_10_did(shop, draft) for use, draft in drafts.items()}
    assert wines["added by an operator"].pk == "wn_1"

    LogEntry.objects.log_actions(cast.person("bob").pk, [wines["edited"]], CHANGE)
    cast.alert(20, wine=wines["alert"])
    Alert.objects.update(similar_wine_ids=[wines["ticked"].pk])
    cellar = Cellar.objects.create(owner=cast.person("alice"))
    Bottle.objects.create(cellar=cellar, name="Mine", quantity=1, wine=wines["bottle"], linked_by="owner")
    Consumption.objects.create(cellar=cellar, name="Domaine Essai Cuvée 6", vintage=2019, quantity=1)
    drafts["sold out"].status = "publish"
    store_as_0_10_did(shop, drafts["sold out"])
    drafts["renamed"].status, drafts["renamed"].cuvee = "publish", 20
    store_as_0_10_did(shop, drafts["renamed"])
    shop.products.append(once_offered := simple(31, 21, 30))
    shop.send_export()
    once_offered.status = "draft"
    shop.report_product(once_offered)

    run_job("draft-wines")
    assert set(Wine.objects.exclude(retired_at=None)) == {wines["unused"], wines["renamed"]}

    drafts["sold out"].cuvee = 22
    store_as_0_10_did(shop, drafts["sold out"])
    run_job("draft-wines", scheduled_for=timezone.now())
    assert Wine.objects.exclude(retired_at=None).count() == 2


@pytest.mark.parametrize("has_sizes", [False, True])
@pytest.mark.cases(1)
def test_a_draft_whose_wine_was_retired_is_offered_when_it_is_published(site, has_sizes):
    draft = with_sizes(20, 1, 30, 64) if has_sizes else simple(11, 1, 30)
    shop = WooCommerceShop(site, [draft])
    add_as_0_10_did(shop, draft)
    run_job("draft-wines")
    run_job("waiting-listings")
    assert listed_cuvees() == set()

    draft.variants[0].stock = 5
    shop.report_variant(draft, draft.variants[0])
    draft.status = "publish"
    shop.report_product(draft)
    shop.follow()
    assert (shop.offers(), listed_cuvees()) == (shop.best_prices(), {1})
