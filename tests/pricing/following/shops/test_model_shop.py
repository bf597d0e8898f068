"""A shop changes at random, and reports by its list, webhooks and exports. We publish only what its visitors see."""

import random
import re
from decimal import Decimal

import pytest
from django.core import mail

from jobs.testing import published
from pricing.events import PRICE_CHANGED
from pricing.models import CatalogueSettings, Listing, Wine
from tests.helpers import cast
from tests.helpers.model_shops.products import simple, with_sizes
from tests.helpers.model_shops.shop import bottle_of
from tests.helpers.model_shops.shopify import ShopifyShop
from tests.helpers.model_shops.woocommerce import WooCommerceShop

pytestmark = pytest.mark.django_db(transaction=True)
STEPS = 30
# The shop's system, the factor from entered to shown prices, whether it geolocates, and whether we follow it.
SET_UPS = {
    "geolocating": (WooCommerceShop, "1.2", True, True),
    "net": (WooCommerceShop, "1.2", False, True),
    "net, not followed": (WooCommerceShop, "1.19", False, False),
    "gross": (WooCommerceShop, "1", False, True),
    "gross, not followed": (WooCommerceShop, "1", False, False),
    "shopify": (ShopifyShop, "1", False, True),
}


class RandomMerchant:
    """Changes a shop. `is_unreported`: it has made a change of which we can learn only from the list."""

    def __init__(self, shop, seed, *, geolocates, is_followed):
        self.shop, self.random = shop, random.Random(seed)
        self.geolocates, self.is_followed = geolocates, is_followed
        self.is_unreported = False
        self.next_id = 100

    def act(self):
        if self.geolocates:
            self.shop.has_location = self.random.random() < 0.3
        product = self.random.choice(self.shop.products)
        variant = self.random.choice(product.variants)
        actions = [self.buy, self.buy, self.toggle_sale, self.toggle_sale, self.reprice, self.toggle_stock]
        actions += [self.toggle_stock, self.toggle_draft, self.replace, self.export, self.export]
        if self.is_followed:
            actions += [self.check]
        if self.is_followed and self.shop.system == "woocommerce":
            actions += [self.toggle_password, self.change_unreported]
        action = self.random.choice(actions)
        action(product, variant)
        self.shop.settle()
        return f"{action.__name__} {variant.id}"

    def buy(self, product, variant):
        self._set_stock(product, variant, max(product.stock_of(variant) - 1, 0))

    def toggle_stock(self, product, variant):
        self._set_stock(product, variant, 0 if product.stock_of(variant) else 3)

    def _set_stock(self, product, variant, stock):
        if variant.stock is None:
            product.shared_stock = stock
            self.shop.report_product(product)
        else:
            variant.stock = stock
            self.shop.report_variant(product, variant)

    def toggle_sale(self, product, variant):
        variant.sale = None if variant.sale else variant.regular - self.random.randint(3, 9)
        self.shop.report_variant(product, variant)

    def reprice(self, product, variant):
        variant.regular, variant.sale = Decimal(self.random.randint(2000, 4500)) / 100, None
        self.shop.report_variant(product, variant)

    def toggle_draft(self, product, _):
        product.status = "draft" if product.status == "publish" else "publish"
        self.shop.report_product(product)

    def toggle_password(self, product, _):
        product.has_password = not product.has_password
        self.shop.report_product(product)

    def replace(self, product, _):
        self.shop.products.remove(product)
        self.shop.report_deletion(product)
        self.shop.settle()
        self.shop.report_creation(self._add_like(product))

    def change_unreported(self, product, _):
        """Deletes a product without the bin, while a scheduled one appears."""
        self.shop.products.remove(product)
        self._add_like(product)
        self.is_unreported = True

    def _add_like(self, product):
        self.next_id += 11
        price = self.random.randint(20, 45)
        if product.has_sizes:
            new = with_sizes(self.next_id, product.cuvee, price, 2 * price, shared_stock=product.shared_stock)
        else:
            new = simple(self.next_id, product.cuvee, price)
        self.shop.products.append(new)
        return new

    def export(self, *_):
        self.shop.send_export()

    def check(self, *_):
        self.shop.check()
        self.is_unreported = False


def open_shop(site, set_up, seed):
    """Returns the merchant of a shop that has sent all its products, and whose wines have alerts."""
    system, tax_factor, geolocates, is_followed = SET_UPS[set_up]
    products = [simple(10, 1, 30), simple(11, 1, 34), simple(12, 2, 25), with_sizes(20, 3, 30, 64)]
    if system is WooCommerceShop:
        products.append(with_sizes(30, 4, 24, 50, shared_stock=2))
        shop = WooCommerceShop(site, products, tax_factor=tax_factor)
    else:
        shop = ShopifyShop(site, products)
    if is_followed:
        shop.follow()
    else:
        for product in products:
            shop.report_creation(product)
        shop.settle()
    assert shop.offers() == shop.best_prices()
    CatalogueSettings.objects.update_or_create(merchant=shop.merchant, defaults={"smallest_share": 1})
    for wine in Wine.objects.all():
        cast.alert(shop.offers()[bottle_of(wine)] - 1, wine=wine)
    return RandomMerchant(shop, seed, geolocates=geolocates, is_followed=is_followed)


def announced_prices():
    wines = {wine.pk: bottle_of(wine) for wine in Wine.objects.all()}
    return [(wines[each.key], Decimal(str(each.body["new_price_usd"]))) for each in published(PRICE_CHANGED)]


def emailed_prices():
    """Returns the cuvée and the price in the subject of each email about one wine."""
    found = (re.search(r"Cuvée (\d).*?\$([0-9.]+\d)", email.subject) for email in mail.outbox)
    return [(int(match[1]), Decimal(match[2])) for match in found if match]


def run_shop(site, set_up, seed):
    """Checks each price and each email after each step. Returns the number of emails."""
    merchant = open_shop(site, set_up, seed)
    shop, steps, emails = merchant.shop, [], 0
    possible = set(shop.prices_on_sale())
    for _ in range(STEPS):
        announced_before, mail.outbox = len(announced_prices()), []
        steps.append(merchant.act())
        possible |= set(shop.prices_on_sale())
        assert set(announced_prices()[announced_before:]) <= possible, steps
        true_prices = possible
        if not merchant.is_unreported:
            assert shop.offers() == shop.best_prices(), steps
            true_prices = possible = set(shop.prices_on_sale())
        assert set(emailed_prices()) <= {(cuvee, price) for (cuvee, _), price in true_prices}, steps
        emails += len(emailed_prices())
    if merchant.is_followed:
        merchant.check()
    assert shop.offers() == shop.best_prices(), steps
    system_ids = list(Listing.objects.exclude(price=None).values_list("system_id", flat=True))
    assert len(set(system_ids) - {""}) == len(system_ids), steps
    return emails


@pytest.mark.slow
@pytest.mark.parametrize("set_up", ["geolocating", "net, not followed", "shopify"])
def test_emails_and_offers_are_true_of_a_shop_that_changes_at_random(site, set_up):
    assert run_shop(site, set_up, seed=1) > 0


@pytest.mark.soak
@pytest.mark.parametrize("seed", range(2, 7))
@pytest.mark.parametrize("set_up", SET_UPS)
def test_they_are_true_of_every_set_up_with_more_seeds(site, set_up, seed):
    run_shop(site, set_up, seed)
