"""Variations follow their product's name, and no price passes from one wine to another."""

from decimal import Decimal

import pytest

from jobs.testing import published
from pricing.events import OFFER_WITHDRAWN
from tests.helpers.model_shops.products import simple, with_sizes, with_three_sizes
from tests.helpers.model_shops.woocommerce import WooCommerceShop


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
class TestInAShop:
    def test_the_next_vintage_waits_for_its_own_price(self, site):
        shop = WooCommerceShop(site, [wine := with_sizes(20, 1, 20, 46)])
        shop.follow()
        shop.report_creation(wine)
        wine.year, wine.variants[0].regular = 2020, Decimal(25)
        with shop.failing_list():
            shop.report_creation(wine)
            shop.settle()
        assert shop.offers() == {}
        shop.pass_minutes(1)
        shop.report_product(wine)
        assert shop.offers() == shop.best_prices()

    def test_a_new_product_is_offered_under_its_published_name(self, site):
        shop = WooCommerceShop(site, [simple(11, 2, 30)])
        shop.follow()
        shop.products.append(wine := with_three_sizes(20, 1, 12, 20, 46, status="draft", draft_name="AUTO-DRAFT"))
        shop.report_creation(wine)
        wine.status, wine.draft_name = "publish", ""
        shop.report_product(wine)
        shop.settle()
        assert shop.offers() == shop.best_prices()

    def test_a_reworded_name_ends_no_offer(self, site):
        shop = WooCommerceShop(site, [wine := with_sizes(20, 1, 20, 46)])
        shop.follow()
        wine.draft_name, wine.variants[0].regular = "Dom. Essai, Cuvée 1 2019 (organic)", Decimal(21)
        shop.report_product(wine)
        shop.report_creation(wine)
        shop.settle()
        assert (shop.offers(), published(OFFER_WITHDRAWN)) == (shop.best_prices(), [])

    def test_a_vintage_that_only_the_product_states_completes_every_size(self, site):
        shop = WooCommerceShop(site, [wine := with_three_sizes(20, 1, 12, 20, 46, draft_name="Domaine Essai Cuvée 1")])
        shop.listed_attributes = [{"name": "Vintage", "terms": [{"name": "2019"}]}]
        shop.follow()
        shop.report_creation(wine)
        vintage = {"name": "Vintage", "options": ["2019"]}
        product = {"id": 20, "type": "variable", "price_html": "From $12.00", "attributes": [vintage]}
        shop.send("product.updated", shop.document(wine, wine.variants[0]) | product | {"variations": [21, 22, 23]})
        shop.settle()
        assert shop.offers() == shop.best_prices()

    def test_a_doubted_variation_that_lacks_the_vintage_of_the_list_keeps_its_offer(self, site):
        shop = WooCommerceShop(site, [wine := with_sizes(20, 1, 20, 46)], tax_factor="1.2")
        wine.draft_name = "Domaine Essai Cuvée 1"
        shop.listed_attributes = [{"name": "Vintage", "terms": [{"name": "2019"}]}]
        shop.follow()
        shop.has_location = False
        shop.report_variant(wine, wine.variants[0])
        assert shop.offers() == shop.best_prices()

    def test_exported_variations_do_not_outlast_their_products_webhook_in_a_shop_that_we_cannot_ask(self, site):
        shop = WooCommerceShop(site, [wine := with_sizes(20, 1, 20, 46)])
        shop.send_export()
        assert shop.offers() == shop.best_prices()
        wine.year = 2020
        shop.report_product(wine)
        assert shop.offers() == {}

    def test_no_size_takes_its_old_price_into_the_next_vintage(self, site):
        shop = WooCommerceShop(site, [wine := with_three_sizes(20, 1, 12, 20, 46)])
        shop.follow()
        wine.year, wine.variants[0].regular = 2020, Decimal(25)
        before = shop.offers()
        shop.report_product(wine)
        assert shop.offers() == before
        shop.settle()
        assert shop.offers() == shop.best_prices()
