"""A shop that was paused because it refuses us has no offer at a price that we know to be outdated, or to lack VAT."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import timedelta
from decimal import Decimal

import pytest
from django.db import connections, transaction
from django.utils import timezone

from jobs.lib.database import fetch_tuples
from pricing.following.sources import product_checks, services
from pricing.listings.waits import doubted_prices, list_waits
from pricing.models import AnyOffer, CatalogueSettings
from tests.helpers.model_shops.products import ShopWine, simple, with_sizes
from tests.helpers.model_shops.woocommerce import Viewer, WooCommerceShop
from tests.helpers.pictures.shop import Answer
from tests.helpers.waiting import wait_until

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
@pytest.mark.parametrize(
    ("tax_factor", "entered", "offer"),
    [("1", 50, None), ("1", 35, None), ("1", 40, 40), ("1.2", 45, None), ("1.2", 40, 48)],
)
def test_an_offer_lapses_if_its_price_has_changed_to_one_that_we_cannot_tell(site, report, tax_factor, entered, offer):
    shop = open_refusing_shop(site, tax_factor=tax_factor)
    pause(shop)
    shop.products[0].variants[0].regular = Decimal(entered)
    report(shop, shop.products[0])
    assert shop.offers().get(BOTTLE) == offer
    assert not AnyOffer.objects.filter(lapsed_at=None).exclude(withdrawn_at=None).exists()


@pytest.mark.parametrize("way", ["resumed", "with VAT"])
def test_the_lapsed_offer_returns_with_a_price_that_we_believe(site, way):
    shop = open_refusing_shop(site, tax_factor="1.2")
    pause(shop)
    shop.products[0].variants[0].regular = Decimal(45)
    send_webhook(shop, shop.products[0])
    assert BOTTLE not in shop.offers()

    if way == "resumed":
        site.in_front = site.answer
        services.resume(source=shop.source)
    else:
        shop.has_location = True
        shop.report_product(shop.products[0])
    shop.settle()
    assert shop.offers()[BOTTLE] == 54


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


def test_a_late_webhook_ends_no_offer(site):
    shop = open_refusing_shop(site)
    with shop.late_webhooks():
        shop.products[0].variants[0].regular = Decimal(50)
        shop.report_product(shop.products[0])
        shop.products[0].variants[0].regular = Decimal(30)
        site.in_front = site.answer
        shop.check()
        pause(shop)
    assert shop.offers()[BOTTLE] == 30


@pytest.mark.parametrize("report", [send_webhook, send_export])
@pytest.mark.parametrize("entered", [40, 35])
@pytest.mark.parametrize("runs_job", [True, False])
def test_a_product_from_the_outage_is_not_published_without_its_vat(site, report, entered, runs_job):
    shop = open_refusing_shop(site, tax_factor="1.2")
    shop.products.append(new := simple(15, 5, 40))
    shop.report_creation(new)
    pause(shop, runs_job=runs_job)
    assert NEW not in shop.offers()

    new.variants[0].regular = Decimal(entered)
    report(shop, new)
    assert NEW not in shop.offers()

    shop.has_location = True
    send_webhook(shop, new)
    assert shop.offers()[NEW] == entered * Decimal("1.2")


def test_it_is_not_published_without_its_vat_after_it_has_sold_out_either(site):
    shop = open_refusing_shop(site, tax_factor="1.2")
    shop.products.append(new := simple(15, 5, 40))
    shop.report_creation(new)
    pause(shop)
    for stock in (0, 5):
        new.variants[0].stock = stock
        send_webhook(shop, new)
    assert NEW not in shop.offers()


@pytest.mark.parametrize(("account", "offer"), [(Viewer(Decimal("1.2")), None), (None, 40)])
def test_a_draft_from_the_outage_does_not_get_the_vat_of_its_administrator(site, account, offer):
    shop = open_refusing_shop(site)
    shop.products.append(new := simple(15, 5, 40))
    new.status = "draft"
    shop.report_creation(new)
    new.status, shop.account = "publish", account
    shop.report_product(new)
    shop.account = None
    pause(shop)
    send_webhook(shop, new)
    assert shop.offers().get(NEW) == offer


def open_known_shop(site, tax_factor):
    """Returns a shop whose only product has sent a webhook, so that we know its entered price of $40."""
    shop = WooCommerceShop(site, [simple(11, 1, 40)], tax_factor=tax_factor)
    shop.follow()
    send_webhook(shop, shop.products[0])
    site.in_front = lambda _: Answer(status=403)
    return shop


def reprice(shop, entered):
    shop.products[0].variants[0].regular = Decimal(entered)
    shop.report_product(shop.products[0])


@pytest.mark.parametrize(
    ("dropped", "entered", "offer"),
    [
        pytest.param(48, 48, None, id="a rise to the old price with VAT"),
        pytest.param(45, 48, None, id="the same in two steps"),
        pytest.param(35, 48, None, id="the same after a cut"),
        pytest.param(45, 40, 48, id="back to the price that the shop has confirmed"),
        pytest.param(40, 45, 54, id="the dropped webhook has changed nothing"),
    ],
)
@pytest.mark.parametrize("has_asked", [True, False])
def test_after_a_dropped_change_a_new_price_needs_its_vat_displayed(site, dropped, entered, offer, has_asked):
    shop = open_known_shop(site, "1.2")
    reprice(shop, dropped)
    if not has_asked:
        services.pause(source=shop.source, now=timezone.now())
    pause(shop)
    reprice(shop, entered)
    shop.settle()
    assert shop.offers().get(BOTTLE) == offer


@pytest.mark.parametrize("dropped", [35, 45])
def test_that_holds_for_a_product_that_we_know_only_from_the_list(site, dropped):
    shop = open_refusing_shop(site, tax_factor="1.2")
    reprice(shop, dropped)
    pause(shop)
    reprice(shop, 48)
    shop.settle()
    assert BOTTLE not in shop.offers()


@pytest.mark.parametrize(("dropped", "offer"), [(35, None), (40, 48), (45, None)])
def test_an_offer_lapses_with_a_dropped_change_of_its_price(site, dropped, offer):
    shop = open_known_shop(site, "1.2")
    reprice(shop, dropped)
    pause(shop)
    assert shop.offers().get(BOTTLE) == offer


def test_a_rise_to_the_listed_price_with_vat_hides_the_offer_in_an_outage(site):
    shop = open_refusing_shop(site, tax_factor="1.2")
    reprice(shop, 48)
    shop.settle()
    assert BOTTLE not in shop.offers()


def test_a_rise_that_arrives_while_we_handle_the_first_failure_hides_the_offer(site, monkeypatch):
    shop = open_refusing_shop(site)
    reprice(shop, 35)
    lapse = doubted_prices.lapse_unconfirmed
    offers = []

    def lapse_and_raise_price(*arguments, **options):
        monkeypatch.setattr(doubted_prices, "lapse_unconfirmed", lapse)
        lapse(*arguments, **options)
        reprice(shop, 48)
        offers.append(shop.offers().get(BOTTLE))

    monkeypatch.setattr(doubted_prices, "lapse_unconfirmed", lapse_and_raise_price)
    product_checks.check_products(shop.source.pk)
    assert offers == [None]


def test_an_earlier_pause_does_not_mask_a_rise_in_the_next_outage(site):
    shop = open_known_shop(site, "1.2")
    reprice(shop, 45)
    pause(shop)
    reprice(shop, 40)
    site.in_front = site.answer
    services.resume(source=shop.source)
    shop.settle()
    assert shop.offers()[BOTTLE] == 48

    site.in_front = lambda _: Answer(status=403)
    reprice(shop, 45)
    shop.settle()
    assert BOTTLE not in shop.offers()


@pytest.mark.parametrize(("dropped", "offer"), [(32, None), (40, 40)])
def test_a_dropped_cut_does_not_pass_as_the_listed_price_without_vat(site, dropped, offer):
    shop = open_refusing_shop(site)
    reprice(shop, dropped)
    pause(shop)
    assert shop.offers().get(BOTTLE) == offer


@pytest.mark.parametrize("sold_out", [1, 2], ids=["a product that waits", "another product"])
def test_a_webhook_is_not_lost_while_the_job_hides_the_dropped_offers(site, settings, sold_out):
    settings.FEED_LOCK_TIMEOUT = timedelta(milliseconds=100)
    shop = open_refusing_shop(site)
    reprice(shop, 35)
    pause(shop, runs_job=False)
    product = shop.products[sold_out - 1]
    product.variants[0].stock = 0

    def send():
        with closing(connections["default"]):
            shop.report_product(product)

    with ThreadPoolExecutor() as threads, transaction.atomic():
        doubted_prices.lapse_unconfirmed(shop.merchant, now=timezone.now())
        webhook = threads.submit(send)
        wait_until(lambda: webhook.done() or find_blocked(3 * settings.FEED_LOCK_TIMEOUT))
    webhook.result()
    assert ShopWine(sold_out) not in shop.offers()


def find_blocked(how_long):
    """Returns the sessions that this one has blocked for that long."""
    blocked = "SELECT 1 FROM pg_locks WHERE pg_backend_pid() = ANY(pg_blocking_pids(pid))"
    return fetch_tuples(f"{blocked} AND waitstart < clock_timestamp() - %s", [how_long])


@pytest.mark.parametrize("cause", ["failed request", "job", "webhook"])
def test_many_offers_lapse_in_several_transactions_so_that_other_shops_can_write(site, monkeypatch, cause):
    monkeypatch.setattr(doubted_prices, "WINES_PER_LAPSE", 2)
    shop = open_refusing_shop(site, simple(13, 3, 60), simple(14, 1, 70), unchanged := simple(15, 5, 80))
    for product in shop.products[:4]:
        product.variants[0].regular += 10 if cause == "failed request" else -10
        shop.report_product(product)

    if cause == "failed request":
        shop.settle()
    else:
        pause(shop, runs_job=cause == "job")
    if cause == "webhook":
        shop.report_product(unchanged)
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


def test_a_shop_that_was_resumed_while_the_job_ran_keeps_its_waits(site):
    shop = open_known_shop(site, "1")
    reprice(shop, 60)
    list_waits.give_up(shop.merchant)
    site.in_front = site.answer
    shop.settle()
    assert shop.offers()[BOTTLE] == 60


@pytest.mark.parametrize(
    ("listed", "offer"),
    [
        pytest.param(38, 40, id="the shop has confirmed a change to this price"),
        pytest.param(40, None, id="it could be a rise to the listed price with VAT"),
    ],
)
def test_an_administrators_vat_does_not_replace_what_the_shop_has_confirmed(site, listed, offer):
    shop = WooCommerceShop(site, [product := simple(11, 1, listed)])
    shop.follow()
    reprice(shop, 40)
    shop.settle()
    site.in_front = lambda _: Answer(status=403)
    product.variants[0].stock = 0
    send_webhook(shop, product)

    product.variants[0].stock = 5
    shop.account = Viewer(Decimal("1.2"))
    shop.report_product(product)
    shop.account = None
    pause(shop)
    send_webhook(shop, product)
    assert shop.offers().get(BOTTLE) == offer
