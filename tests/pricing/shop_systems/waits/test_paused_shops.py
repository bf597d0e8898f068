"""While a followed shop is paused, the products that its webhooks or exports name have no offer."""

from decimal import Decimal

import pytest
from django.core import mail
from django.utils import timezone

from jobs.lib.database import fetch_tuples
from pricing.following.sources import product_checks, services
from pricing.models import AnyOffer, CatalogueSettings, Wine
from pricing.shop_systems.waits import lapses
from tests.helpers import cast
from tests.helpers.model_shops.products import ShopWine, simple, with_sizes
from tests.helpers.model_shops.woocommerce import Viewer, WooCommerceShop
from tests.helpers.pictures.shop import Answer

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
BOTTLE, NEW = ShopWine(1), ShopWine(5)


def open_refusing_shop(site, *others, tax_factor="1"):
    """Returns a shop that we know only from its list. Its first product was entered at $40."""
    shop = WooCommerceShop(site, [simple(11, 1, 40), simple(12, 2, 50), *others], tax_factor=tax_factor)
    shop.follow()
    CatalogueSettings.objects.update(smallest_share=1)
    site.in_front = lambda _: Answer(status=403)
    return shop


def pause(shop, *, runs_job=True):
    """From now on, webhooks display no VAT either."""
    shop.settle()
    services.pause(source=shop.source, now=timezone.now())
    shop.pass_minutes(5, runs_job=runs_job)
    shop.has_location = False


def send_webhook(shop, product):
    shop.report_product(product)
    shop.settle()


def send_export(shop, _):
    shop.send_export()


@pytest.mark.parametrize("report", [send_webhook, send_export])
@pytest.mark.parametrize("entered", [50, 40, 35])
def test_a_product_has_no_offer_whatever_its_price_and_returns_when_we_resume(site, report, entered):
    shop = open_refusing_shop(site, tax_factor="1.2")
    pause(shop)
    shop.products[0].variants[0].regular = Decimal(entered)
    report(shop, shop.products[0])
    assert shop.offers() == ({ShopWine(2): 60} if report is send_webhook else {})
    assert not AnyOffer.objects.filter(lapsed_at=None).exclude(withdrawn_at=None).exists()

    resume(shop)
    assert (shop.offers(), shop.source.stopped_at) == (shop.best_prices(), None)


def resume(shop):
    shop.site.in_front = shop.site.answer
    shop.pass_minutes(15)
    services.resume(source=shop.source)
    shop.settle()


def test_a_pause_hides_what_waits_at_once(site):
    shop = open_refusing_shop(site)
    reprice(shop, 35)
    services.pause(source=shop.source, now=timezone.now())
    assert shop.offers() == {ShopWine(2): 50}


def test_an_export_hides_its_products_once_the_list_has_failed(site):
    shop = open_refusing_shop(site)
    shop.send_export()
    assert shop.offers() == {}


def test_a_members_purchases_send_no_email_and_the_old_price_is_no_news(site):
    shop = open_refusing_shop(site, dearer := simple(13, 1, 60))
    wine = Wine.objects.get(name__endswith=" 1")
    cast.alert("39", wine=wine)
    cast.alert(None, kind="any", owner="bob", wine=wine)
    cast.alert(None, kind="back", owner="carol", wine=wine)
    pause(shop)
    shop.sign_in_with_own_price("club")
    for product in (shop.products[0], dearer):
        send_webhook(shop, product)
    assert BOTTLE not in shop.offers()

    resume(shop)
    assert (shop.offers(), mail.outbox) == (shop.best_prices(), [])


def test_another_product_of_the_wine_keeps_its_offer(site):
    shop = open_refusing_shop(site, dearer := simple(13, 1, 60))
    pause(shop)
    dearer.variants[0].regular = Decimal(70)
    send_webhook(shop, dearer)
    assert shop.offers()[BOTTLE] == 40


def test_a_dearer_product_does_not_take_over_since_the_true_price_would_then_look_like_a_drop(site):
    shop = open_refusing_shop(site, simple(13, 1, 60))
    pause(shop)
    shop.products[0].variants[0].regular = Decimal(50)
    send_webhook(shop, shop.products[0])
    assert BOTTLE not in shop.offers()


def test_the_lapsed_offer_sells_out_if_two_later_lists_lack_its_product(site):
    shop = open_refusing_shop(site)
    pause(shop)
    shop.products[0].variants[0].regular = Decimal(50)
    send_webhook(shop, shop.products.pop(0))

    site.in_front = site.answer
    services.resume(source=shop.source)
    shop.settle()
    shop.check()
    offer = AnyOffer.objects.exclude(withdrawn_at=None).get()
    assert offer.lapsed_at < offer.withdrawn_at


def test_a_late_webhook_hides_its_offer_too(site):
    shop = open_refusing_shop(site)
    with shop.late_webhooks():
        shop.products[0].variants[0].regular = Decimal(50)
        shop.report_product(shop.products[0])
        shop.products[0].variants[0].regular = Decimal(30)
        site.in_front = site.answer
        shop.check()
        pause(shop)
    assert BOTTLE not in shop.offers()


def reprice(shop, entered):
    shop.products[0].variants[0].regular = Decimal(entered)
    shop.report_product(shop.products[0])


def test_a_rise_that_arrives_while_we_handle_the_first_failure_hides_the_offer(site, monkeypatch):
    shop = open_refusing_shop(site)
    shop.report_product(shop.products[1])
    lapse = lapses.lapse_if_silent
    offers = []

    def lapse_and_raise_price(*arguments, **options):
        monkeypatch.setattr(lapses, "lapse_if_silent", lapse)
        lapse(*arguments, **options)
        reprice(shop, 48)
        offers.append(shop.offers().get(BOTTLE))

    monkeypatch.setattr(lapses, "lapse_if_silent", lapse_and_raise_price)
    site.in_front = lambda _: Answer(status=502)
    product_checks.check_products(shop.source.pk)
    assert offers == [None]


def test_many_offers_lapse_in_several_transactions_so_that_other_shops_can_write(site, monkeypatch):
    monkeypatch.setattr(lapses, "WINES_PER_LAPSE", 2)
    shop = open_refusing_shop(site, simple(13, 3, 60), simple(14, 1, 70), simple(15, 5, 80))
    for product in shop.products[:4]:
        shop.report_product(product)
    shop.settle()
    assert shop.offers() == {NEW: 80}
    lapsed = fetch_tuples("SELECT count(*) FROM pricing_offer WHERE lapsed_at IS NOT NULL GROUP BY xmin::text")
    assert sorted(lapsed) == [(1,), (2,)]


def test_an_administrators_vat_does_not_make_the_answer_of_a_shop_look_cached(site):
    shop = WooCommerceShop(site, [product := simple(11, 1, 40)])
    shop.discount = 15
    shop.follow()
    shop.discount, shop.account = 0, Viewer(Decimal("1.2"))
    send_webhook(shop, product)
    assert shop.offers()[BOTTLE] == 40


def reprice_variation_in_outage(site, entered):
    """Returns a refusing shop whose only product has variations. Its bottle was entered at $40, and shown at $48."""
    product = with_sizes(20, 1, 40, 80)
    shop = WooCommerceShop(site, [product], tax_factor="1.2")
    shop.follow()
    shop.report_creation(product)
    shop.settle()
    site.in_front = lambda _: Answer(status=403)
    product.variants[0].regular = Decimal(entered)
    shop.report_variant(product, product.variants[0])
    return shop


@pytest.mark.parametrize("statuses", [["publish"], ["draft", "publish"]])
def test_a_products_webhook_right_after_the_pause_does_not_save_a_variations_old_price(site, statuses):
    shop = reprice_variation_in_outage(site, 35)
    [product] = shop.products
    pause(shop, runs_job=False)
    for status in statuses:
        product.status = status
        shop.report_product(product)
    shop.pass_minutes(5)
    assert BOTTLE not in shop.offers()


def test_a_variation_does_not_return_from_a_draft_without_its_vat(site):
    shop = reprice_variation_in_outage(site, 48)
    [product] = shop.products
    pause(shop)

    product.status = "draft"
    send_webhook(shop, product)
    shop.report_variant(product, product.variants[0])
    product.status = "publish"
    send_webhook(shop, product)
    assert BOTTLE not in shop.offers()


@pytest.mark.parametrize("runs_job", [True, False])
def test_a_dearer_product_does_not_take_over_at_a_price_from_before_the_outage(site, runs_job):
    shop = WooCommerceShop(site, [simple(11, 1, 40), cheaper := simple(13, 1, 30)], tax_factor="1.2")
    shop.follow()
    send_webhook(shop, shop.products[0])
    site.in_front = lambda _: Answer(status=403)
    reprice(shop, 35)
    pause(shop, runs_job=runs_job)
    reprice(shop, 47)
    cheaper.variants[0].stock = 0
    send_webhook(shop, cheaper)
    assert BOTTLE not in shop.offers()
