"""A shop changes at random, and reports by its list, webhooks and exports. We publish only what its visitors see."""

import copy
import random
import re
from contextlib import contextmanager
from decimal import Decimal
from functools import partial
from typing import NamedTuple

import pytest
from django.core import mail
from django.utils import timezone

from jobs.testing import published
from pricing.events import PRICE_CHANGED
from pricing.following.sources import services
from pricing.models import AnyOffer, Arrival, CatalogueSettings, Listing, Wine
from tests.helpers import cast
from tests.helpers.model_shops.products import Variant, simple, with_sizes
from tests.helpers.model_shops.shop import bottle_of, watch_stock, watch_vintages
from tests.helpers.model_shops.shopify import ShopifyShop
from tests.helpers.model_shops.woocommerce import OWN_PRICES, Viewer, WooCommerceShop
from tests.helpers.pictures.shop import Answer

pytestmark = pytest.mark.django_db(transaction=True)
STEPS = 30
DISCOUNTS = (10, 15, 20, 30)  # 10% off a price with 20% VAT looks like 8% VAT, and 20% off like a price without 25%
FOREIGN_VAT = (0, 19, 25)
OUTAGE_STATUSES = (403, 429, 502)
WITHOUT_GAP = ("make_simple", "remove_variation")  # actions in which a wine that stays on sale never sells out


class SetUp(NamedTuple):
    """`tax_factor` leads from entered to shown prices."""

    system: type = WooCommerceShop
    tax_factor: str = "1"
    geolocates: bool = False
    has_plugin: bool = False
    has_admin_abroad: bool = False
    has_own_prices: bool = False  # for accounts, and for visitors, whose discount cron does not see
    ignores_include: bool = False
    is_read_by_pages: bool = False  # since it locates its visitors, its list lacks the VAT
    our_vat: int = 20  # with another, the shop locates its visitors, and our server is abroad


SET_UPS = {
    "geolocating": SetUp(tax_factor="1.2", geolocates=True),
    "net": SetUp(tax_factor="1.2"),
    "net, plugin, abroad": SetUp(tax_factor="1.2", has_plugin=True, has_admin_abroad=True),
    "net, own prices": SetUp(tax_factor="1.2", has_own_prices=True),
    "net, own prices, whole list": SetUp(tax_factor="1.2", has_own_prices=True, ignores_include=True),
    "gross": SetUp(),
    "gross, abroad": SetUp(has_admin_abroad=True),
    "gross, plugin, abroad": SetUp(has_plugin=True, has_admin_abroad=True),
    "gross, server abroad": SetUp(our_vat=0),
    "gross, own prices": SetUp(has_own_prices=True),
    "gross, plugin, whole list": SetUp(has_plugin=True, ignores_include=True),
    "page by page": SetUp(tax_factor="1.2", has_own_prices=True, is_read_by_pages=True),
    "page by page, plugin": SetUp(tax_factor="1.2", has_plugin=True, is_read_by_pages=True),
    "shopify": SetUp(ShopifyShop),
}
SET_UPS_IN_CI = (
    "geolocating",
    "net, own prices, whole list",
    "gross, own prices",
    "gross, plugin, abroad",
    "page by page, plugin",
    "shopify",
)


class RandomMerchant:
    """Changes a shop. `is_unreported`: it has made a change of which we can learn only from the list."""

    def __init__(self, shop, seed, set_up):
        self.shop, self.random = shop, random.Random(seed)
        self.set_up = set_up
        self.is_unreported = False
        self.earlier_discounts = set()  # since we last read the list for certain
        self.passing_prices = set()  # true only in the middle of the last action
        self.next_id = 100
        self.last_year = 2000
        self.copy = None

    def act(self):
        self.passing_prices.clear()
        if self.set_up.geolocates:
            self.shop.has_location = self.random.random() < 0.3
        product = self.random.choice(self.shop.products)
        variant = self.random.choice(product.variants)
        actions = [self.buy, self.buy, self.toggle_sale, self.toggle_sale, self.reprice, self.toggle_stock]
        actions += [self.toggle_stock, self.toggle_draft, self.replace, self.export, self.export]
        actions += [self.rename, self.rename_and_reprice, self.duplicate, self.bin_and_restore]
        actions += [self.check]
        if self.shop.system == "woocommerce":
            actions += [self.toggle_password, self.change_unreported, self.change_copy, self.change_copy]
            actions += [self.remove_variation, self.make_simple] if product.has_sizes else []
        if self.shop.system == "woocommerce":
            actions += [self.reprice_while_paused, self.add_before_pause, self.reprice_around_pause]
        if self.set_up.has_plugin:
            actions += [self.change_rule, self.change_rule, self.change_rule_unseen, self.check]
        if self.set_up.has_own_prices:
            actions += [self.change_visitors_prices, self.buy]
        action = self.random.choice(actions)
        account = self._sign_in(action)

        ways = [self.promptly]
        silent = (self.export, self.check, self.change_unreported, self.change_copy, self.change_visitors_prices)
        with_own_way = (self.reprice_while_paused, self.add_before_pause, self.reprice_around_pause)
        has_webhooks = action not in (*silent, *with_own_way, self.change_rule, self.change_rule_unseen)
        if has_webhooks and not self.shop.source.stopped_at:
            ways += [
                self.promptly,
                self.late,
                self.during_reading,
                self.with_failure,
                self.cached,
                self.late_and_cached,
            ]
        if len(ways) > 1 and self.shop.system == "woocommerce":
            ways += [self.in_outage]
        if len(ways) > 1 and self.set_up.is_read_by_pages:
            ways += [self.with_one_failure, self.with_one_failure]
        way = self.random.choice(ways)
        way(partial(action, product, variant))
        self.shop.settle()
        # Without the discount of visitors, a purchase looks like a rise, which a whole list cannot disprove at once.
        may_look_raised = self.set_up.ignores_include and self.shop.visitors_factor < 1
        if way in (self.with_failure, self.in_outage) or may_look_raised:
            self._await_hidden_offers()
        return f"{action.__name__} {variant.id} {way.__name__} {account}"

    def _await_hidden_offers(self):
        """A failure hides the product. If its webhook had another amount, its old price may seem cached for a while."""
        if not self.is_unreported and self.shop.offers() != self.shop.best_prices():
            assert self.shop.offers().items() <= self.shop.best_prices().items()
            self.shop.pass_minutes(15)

    def _sign_in(self, action):
        """Chooses for whom the action's webhooks are written."""
        shop = self.shop
        shop.account = None
        if self.set_up.has_admin_abroad and self.random.random() < 0.5:
            shop.sign_in_abroad(self.random.choice(FOREIGN_VAT))
        if self.set_up.has_plugin and self.random.random() < 0.4:
            own_discount = self.random.choice((0, *DISCOUNTS))  # the plugin does not run on all pages of the admin
            shop.account = Viewer(shop.webhook_viewer.tax_factor, own_discount)
        if self.set_up.has_own_prices and self.random.random() < 0.6:
            shop.sign_in_with_own_price(self.random.choice(list(OWN_PRICES)))
        return shop.account or ""

    def possible_prices(self):
        """Returns the prices on sale, also under the rules whose end we may not have seen."""
        prices = set(self.shop.prices_on_sale())
        for discount in self.earlier_discounts:
            earlier = copy.copy(self.shop)
            earlier.discount = discount
            prices.update(earlier.prices_on_sale())
        return prices

    def promptly(self, change):
        change()

    def late(self, change):
        with self.shop.late_webhooks():
            change()
            self.shop.check()

    def during_reading(self, change):
        with self.shop.reading():
            change()

    def with_failure(self, change):
        with self.shop.failing_list():
            change()
            self.shop.settle()
        self.shop.pass_minutes(5)

    def with_one_failure(self, change):
        usual = self.shop.site.in_front
        self.shop.fail_once()
        change()
        self.shop.settle()
        assert self.is_unreported or self.shop.offers().items() <= self.shop.best_prices().items()
        self.shop.site.in_front = usual
        self.shop.pass_minutes(5)

    def in_outage(self, change):
        """The shop fails for 40 minutes, in which somebody buys the first wine again and again."""
        shop = self.shop
        with shop.usual_pauses():
            with shop.outage(Answer(status=self.random.choice(OUTAGE_STATUSES))):
                change()
                shop.settle()
                for _ in range(4):
                    shop.pass_minutes(5)
                    shop.report_variant(shop.products[0], shop.products[0].variants[0])
                    shop.pass_minutes(5)
            for _ in range(4 if self.set_up.ignores_include else 2):
                shop.pass_minutes(5)

    def cached(self, change):
        with self.shop.cached_list():
            change()
            self.shop.check()
        self.shop.pass_minutes(5)

    def late_and_cached(self, change):
        self.cached(partial(self.late, change))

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

    def reprice_while_paused(self, product, variant):
        with self._paused_in_outage():
            self.reprice(product, variant)

    def add_before_pause(self, product, _):
        """Adds a simple product, whose VAT only the webhook from before the pause displays."""

        def add():
            self.shop.report_creation(self._add_vintage_with_vat(product))

        with self._paused_in_outage(after=add):
            self.shop.has_location = not self.set_up.geolocates
            new = self.shop.products[-1]
            self.shop.report_variant(new, new.variants[0])

    def reprice_around_pause(self, product, _):
        """Changes a simple product's price before the pause, and then enters what its visitors saw at first."""
        new = self._add_vintage_with_vat(product)
        [variant] = new.variants
        first_shown = variant.regular * Decimal(self.set_up.tax_factor)
        self.shop.report_creation(new)
        self.shop.settle()
        self.passing_prices.update(self.shop.prices_on_sale())

        def change():
            variant.regular += self.random.choice((-3, 3))
            self.shop.report_variant(new, variant)

        with self._paused_in_outage(after=change):
            self.shop.has_location = not self.set_up.geolocates
            variant.regular = first_shown
            self.shop.report_variant(new, variant)

    def _add_vintage_with_vat(self, product):
        """Returns a new simple product. From now on, webhooks display the VAT."""
        self.shop.has_location = True
        self.last_year += 1
        new = self._add_like(simple(0, product.cuvee, 0))
        new.year = self.last_year
        return new

    @contextmanager
    def _paused_in_outage(self, after=lambda: None):
        """The shop refuses us, so its operator pauses it. An offer may then be missing, but is never false."""
        shop = self.shop
        with shop.outage(Answer(status=403)):
            after()
            shop.settle()
            services.pause(source=shop.source, now=timezone.now())
            shop.pass_minutes(5)
            assert self.is_unreported or shop.offers().items() <= shop.best_prices().items()
            yield
            shop.settle()
        assert self.is_unreported or shop.offers().items() <= shop.best_prices().items()
        services.resume(source=shop.source)
        shop.pass_minutes(15)
        self.check()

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

    def remove_variation(self, product, variant):
        """WooCommerce sends no webhook for the variation. The last one is added again, with another ID and price."""
        product.variants.remove(variant)
        if not product.variants:
            self.next_id += 11
            product.variants.append(new := Variant(self.next_id, variant.regular + 4, variant.stock, variant.size))
            self.shop.report_variant(product, new)
        self.shop.report_product(product)

    def make_simple(self, product, _):
        product.variants = [Variant(product.id, Decimal(self.random.randint(20, 45)))]
        product.shared_stock = None
        if self.set_up.is_read_by_pages:  # we do not guess the size on a page that has had several
            product.size_in_name = "75cl"
        self.shop.report_product(product)

    def rename(self, product, _):
        """Gives it a vintage that the shop has never had."""
        self.last_year += 1
        product.year = self.last_year
        self.shop.report_product(product)

    def rename_and_reprice(self, product, _):
        """The product's webhook may come before those of its variations, or after them."""
        self.last_year += 1
        product.year = self.last_year
        reports = [partial(self.shop.report_product, product)]
        for variant in product.variants:
            variant.regular, variant.sale = variant.regular + self.random.randint(1, 6), None
            reports.append(partial(self.shop.report_variant, product, variant))
        self.random.shuffle(reports)
        for report in reports:
            report()

    def duplicate(self, product, variant):
        draft = self._add_like(product)
        draft.status, draft.draft_name = "draft", f"{product.name} (Copy)"
        self.shop.report_creation(draft)
        assert not Wine.objects.filter(name__contains="Copy").exists()
        draft.status, draft.draft_name = "publish", ""
        self.rename(draft, variant)

    def bin_and_restore(self, product, _):
        self.shop.report_deletion(product)
        self.shop.report_restoring(product)

    def change_unreported(self, product, _):
        """Deletes a product without the bin, while a scheduled one appears."""
        self.shop.products.remove(product)
        self._add_like(product)
        self.is_unreported = True

    def change_rule_unseen(self, *_):
        """Begins or ends a discount for all visitors, which sends no webhook."""
        self.earlier_discounts.add(self.shop.discount)
        self.shop.discount = 0 if self.shop.discount else self.random.choice(DISCOUNTS)
        self.is_unreported = True

    def change_rule(self, *_):
        self.change_rule_unseen()
        self.check()

    def change_visitors_prices(self, *_):
        """Begins or ends a discount that cron does not see."""
        self.shop.visitors_factor = Decimal("0.85") if self.shop.visitors_factor == 1 else Decimal(1)
        self.check()

    def change_copy(self, *_):
        """Tries a low price and a full stock on a staging copy, which keeps the products of the day it was made."""
        self.copy = self.copy or self.shop.make_copy()
        product = self.random.choice(self.copy.products)
        variant = self.random.choice(product.variants)
        variant.sale = Decimal(self.random.randint(9, 12))
        variant.stock = 9
        self.copy.report_variant(product, variant)

    def _add_like(self, product):
        self.next_id += 11
        price = self.random.randint(20, 45)
        if product.has_sizes:
            new = with_sizes(self.next_id, product.cuvee, price, 2 * price, shared_stock=product.shared_stock)
        else:
            new = simple(self.next_id, product.cuvee, price)
        new.year = product.year
        self.shop.products.append(new)
        return new

    def export(self, *_):
        self.shop.send_export()

    def check(self, *_):
        self.shop.check()
        self.is_unreported = False
        self.earlier_discounts.clear()


def open_shop(site, set_up, seed):
    """Returns the merchant of a shop that has sent all its products, and whose wines have alerts."""
    products = [simple(10, 1, 30), simple(11, 1, 34), simple(12, 2, 25), with_sizes(20, 3, 30, 64)]
    if set_up.system is WooCommerceShop:
        products.append(with_sizes(30, 4, 24, 50, shared_stock=2))
        shop = WooCommerceShop(site, products, tax_factor=set_up.tax_factor)
        shop.ignores_include = set_up.ignores_include
        shop.locates_visitors, shop.our_vat = set_up.our_vat != 20, set_up.our_vat
        if set_up.is_read_by_pages or set_up.ignores_include:
            shop.show_pages()
        if set_up.is_read_by_pages:
            shop.locates_visitors = True
        else:
            shop.add_long_cache()
    else:
        shop = ShopifyShop(site, products)
    shop.follow()
    assert (shop.source.kind == "sitemap") == set_up.is_read_by_pages
    if set_up.has_own_prices:
        raise_all_prices(shop)
    if set_up.system is WooCommerceShop:  # these have sent no webhook, whatever the others have
        shop.products += [with_sizes(40, 5, 28, 60), with_sizes(50, 6, 33, 70)]
        shop.check()
    assert shop.offers() == shop.best_prices()
    CatalogueSettings.objects.update_or_create(merchant=shop.merchant, defaults={"smallest_share": 1})
    for wine in Wine.objects.all():
        cast.alert(shop.offers()[bottle_of(wine)] - 1, wine=wine)
        watch_stock(wine)
        if wine.size_ml == 750:
            watch_vintages(wine)
    shop.settle()
    return RandomMerchant(shop, seed, set_up)


def raise_all_prices(shop):
    """Lets us see a true change of each price, as in a shop that has been connected for a while."""
    for product in shop.products:
        for variant in product.variants:
            variant.regular += 1
            shop.report_variant(product, variant)
    shop.settle()


def announced_prices():
    wines = Wine.objects.in_bulk()
    return [(bottle_of(wines[each.key]), Decimal(str(each.body["new_price_usd"]))) for each in published(PRICE_CHANGED)]


def emailed_prices():
    """Returns the cuvée, the year and the price in the subject of each email about one wine."""
    found = (re.search(r"Cuvée (\d) (\d{4}).*?\$([0-9.]+\d)", email.subject) for email in mail.outbox)
    return [(int(match[1]), int(match[2]), Decimal(match[3])) for match in found if match]


def find_missed(arrivals, emails):
    """Returns the wines that we have not recorded as arrivals, and the bottles that no email names."""
    recorded = {bottle_of(wine) for wine in Wine.objects.filter(pk__in=Arrival.objects.values("wine_id"))}
    texts = " ".join(email.body for email in emails)
    unnamed = {wine for wine in arrivals if wine.size_ml == 750 and f"Cuvée {wine.cuvee} {wine.year}" not in texts}
    return (arrivals - recorded) | unnamed


def run_shop(site, set_up, seed):
    """Checks each price and each email after each step. Returns the number of emails."""
    merchant = open_shop(site, SET_UPS[set_up], seed)
    shop, steps, emails = merchant.shop, [], 0
    possible = set(shop.prices_on_sale())
    seen, sent = set(shop.offers()), []
    for _ in range(STEPS):
        announced_before, mail.outbox = len(announced_prices()), []
        shop.pass_minutes(15)
        had_every_wine = shop.offers().keys() >= shop.best_prices().keys() and not merchant.is_unreported
        on_sale = set(shop.best_prices())
        steps.append(merchant.act())
        if steps[-1].startswith(WITHOUT_GAP) and had_every_wine and on_sale >= shop.best_prices().keys():
            assert not [email.subject for email in mail.outbox if "back in stock" in email.subject], steps
        possible |= merchant.possible_prices() | merchant.passing_prices
        assert set(announced_prices()[announced_before:]) <= possible, steps
        true_prices = possible
        if not merchant.is_unreported:
            assert shop.offers() == shop.best_prices(), steps
            possible = set(shop.prices_on_sale())
            true_prices = possible | merchant.passing_prices
        assert set(emailed_prices()) <= {(wine.cuvee, wine.year, price) for wine, price in true_prices}, steps
        assert not AnyOffer.objects.filter(tax="excluded").exists(), steps
        sent += mail.outbox  # an offer may be emailed, and lapse until the next step
        assert not find_missed(shop.offers().keys() - seen, sent), steps
        seen.update(shop.offers())
        emails += len(emailed_prices())
    shop.pass_minutes(15)
    merchant.check()
    assert shop.offers() == shop.best_prices(), steps
    on_sale = Listing.objects.exclude(price=None)
    if merchant.set_up.is_read_by_pages:  # its listings have no system IDs
        assert on_sale.count() == len(shop.prices_on_sale()), steps
    else:
        assert len(set(on_sale.values_list("system_id", flat=True)) - {""}) == len(on_sale), steps
    return emails


@pytest.mark.slow
@pytest.mark.cases(2)
@pytest.mark.parametrize("set_up", SET_UPS_IN_CI)
def test_emails_and_offers_are_true_of_a_shop_that_changes_at_random(site, set_up):
    assert run_shop(site, set_up, seed=1) > 0


@pytest.mark.soak
@pytest.mark.parametrize("seed", range(2, 7))
@pytest.mark.parametrize("set_up", SET_UPS)
def test_they_are_true_of_every_set_up_with_more_seeds(site, set_up, seed):
    run_shop(site, set_up, seed)
