"""A WooCommerce shop that we do not follow gets no price from its webhooks, and its operator is told."""

from decimal import Decimal

import pytest
from django.utils import timezone

from jobs.testing import run_job
from pricing.following.sources import services
from pricing.freshness.missing_prices import find_missing_prices, find_remedy
from pricing.models import AnyOffer, Listing, Merchant, PriceSource
from tests.helpers.model_shops.products import ShopWine, simple
from tests.helpers.model_shops.woocommerce import WooCommerceShop

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


@pytest.fixture
def shop(site):
    return WooCommerceShop(site, [simple(11, 1, 25), simple(12, 2, 40)], tax_factor="1.2")


def test_the_answer_says_so_and_the_operator_is_warned_until_the_shop_is_followed(shop, site):
    [result] = shop.report_product(shop.products[0])["results"]
    shop.settle()
    assert (result["reason"], shop.offers(), site.requests) == ("shop not followed", {}, [])
    [warning] = find_missing_prices(timezone.now())
    assert warning.summary.startswith("Harbour Wines sends WooCommerce’s webhooks")
    assert find_remedy(warning.subject)[1].endswith(site.host.replace(":", "%3A"))

    shop.follow()
    assert (shop.offers(), find_missing_prices(timezone.now())) == (shop.best_prices(), [])


def test_its_export_is_a_price_list_like_any_other_and_a_webhook_hides_its_row_until_the_next(shop):
    Merchant.objects.update(tax="excluded")
    shop.send_export()
    assert set(AnyOffer.objects.values_list("price_usd", "tax")) == {(25, "excluded"), (40, "excluded")}

    shop.report_product(shop.products[0])
    assert shop.offers() == {ShopWine(2): 40}
    assert AnyOffer.objects.exclude(lapsed_at=None).count() == 1
    shop.send_export()
    assert shop.offers() == {ShopWine(1): 25, ShopWine(2): 40}


def test_the_webhooks_of_a_shop_that_we_follow_by_its_feed_are_ignored(shop):
    shop.follow()
    before = shop.offers()
    PriceSource.objects.update(kind=PriceSource.Kind.FEED)
    shop.products[0].variants[0].regular = Decimal(20)
    assert (shop.report_product(shop.products[0])["ignored"], shop.offers()) == ("other prices", before)


@pytest.mark.parametrize(("way", "hidden"), [("export", [25]), ("paused", [30]), ("followed", [])])
def test_the_upgrade_hides_the_prices_that_no_file_has_given_unless_we_read_the_list(shop, way, hidden):
    if way == "export":
        shop.send_export()
    else:
        shop.follow()
    if way == "paused":
        services.pause(source=shop.source, now=timezone.now())
    # As a webhook has left it
    Listing.objects.filter(system_id="woocommerce/11").update(price_digest=None, occurred_at=timezone.now())
    run_job("webhook-prices")
    assert list(AnyOffer.objects.exclude(lapsed_at=None).values_list("price_usd", flat=True)) == hidden


@pytest.mark.parametrize("since_then", ["the site was off", "the shop was paused"])
def test_the_upgrade_spares_a_price_that_a_followed_shop_has_answered(shop, since_then, settings):
    shop.follow()
    shop.products[0].variants[0].regular = Decimal(27)
    shop.report_product(shop.products[0])
    shop.settle()
    assert Listing.objects.get(system_id="woocommerce/11").price_digest is None

    if since_then == "the site was off":
        PriceSource.objects.update(succeeded_at=timezone.now() - 2 * settings.SOURCE_ALARM_AFTER)
    else:
        services.pause(source=shop.source, now=timezone.now())
    run_job("webhook-prices")
    assert shop.offers() == shop.best_prices()


def test_a_removed_shop_also_loses_the_price_that_it_has_answered_since_its_last_list(shop):
    shop.follow()
    shop.products[0].variants[0].regular = Decimal(27)
    shop.report_product(shop.products[0])
    shop.settle()
    assert shop.offers() == shop.best_prices()

    services.remove(source=shop.source, now=timezone.now())
    shop.settle()
    assert shop.offers() == {}
