"""A followed shop: from its address to its offers, and what happens when it changes, fails or disappears."""

import re
from datetime import timedelta
from io import StringIO
from typing import Any

import pytest
from django.core.management import CommandError, call_command
from django.db import connection
from django.db.models import F
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from jobs.dead_letters import services as dead_letters
from jobs.dead_letters.filters import Selection
from jobs.dead_letters.selectors import load_details
from jobs.event_history.selectors import load_event_history
from jobs.models import DeadLetter, Delivery
from jobs.models.dead_letters import DeadLetterDecision
from jobs.worker.process.draining import drain
from pricing.catalogues import files
from pricing.catalogues.importing import importer
from pricing.feeds.credentials import create_key
from pricing.following.pasted import hosts
from pricing.following.sources import services
from pricing.following.sources.checks import check_source
from pricing.freshness.missing_prices import find_missing_prices
from pricing.merchants.adding import read_name
from pricing.models import AnyOffer, CatalogueFile, FetchHost, Merchant, PriceSource
from pricing.previews import drafts
from tests.helpers.catalogues.importing import csv, prices, row, shelf, taken
from tests.helpers.catalogues.reading import workbook
from tests.helpers.catalogues.uploading import press, reload
from tests.helpers.pictures.shop import Shop
from tests.helpers.pricing.admin import staff
from tests.helpers.pricing.observed import published
from tests.helpers.sources.following import (
    SUBSCRIPTIONS,
    after_the_wait,
    check,
    follow,
    found_in,
    preview,
    run_schedule,
)
from tests.helpers.sources.servers import OpenShop, cuvees
from winecellar.demo.stubs.scripts import EmailScript
from winecellar.demo.stubs.shops import LocalShop, ShopBottle

LISTS = "pricing.following.shops"

pytestmark = pytest.mark.django_db(transaction=True)


def new_prices() -> list[str]:
    """Returns the prices that were published."""
    return [str(each["body"]["new_price_usd"]) for each in published() if each["type"] == "wine.price_changed"]


@pytest.mark.cases(2)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "path", "kind"),
    [
        ("shopify", "", "shopify"),
        ("shopify", "/collections/wine", "shopify"),
        ("woocommerce", "", "woocommerce"),
        ("feed", "/google.xml", "feed"),
        ("feed", "/stock.csv", "feed"),
    ],
)
def test_a_shop_is_followed_by_its_address(open_shop: OpenShop, system: str, path: str, kind: str) -> None:
    shelf(3)
    shop = open_shop(system, 3, name="Corner Cellars")
    shop.change("Cuvée 2 2019", in_stock=False)
    source = preview(shop.address + path)
    assert source.kind == kind
    found = found_in(source)
    assert (found.rows, found.counts.offers, found.counts.for_new_wines, found.counts.currency) == (3, 2, 0, "USD")
    assert [each["rows"] for each in found.counts.without_offer] == [1]
    assert prices() == {}, "a preview publishes nothing"
    assert follow(shop.address + path).succeeded_at
    assert prices() == {"wn_1": "20.00", "wn_3": "20.00"}
    offer = AnyOffer.objects.get(wine="wn_1")
    assert offer.url.startswith(shop.address) == (path != "/stock.csv")
    names = {"/google.xml": "127.0.0.1", "/stock.csv": ""}  # only the products’ links say whose file it is
    assert read_name(offer.merchant) == names.get(path, "Corner Cellars")


VIVINO = """<vivino-product-list><product><product-name>Cuvée 1 2019</product-name><price>20.00</price>
<quantity-is-minimum>false</quantity-is-minimum><bottle_size>750 ml</bottle_size><bottle_quantity>1</bottle_quantity>
<inventory-count>4</inventory-count><link>https://shop.example/1</link><product-id>1</product-id></product>
</vivino-product-list>"""
WINE_SEARCHER = """<wine-searcher-datafeed><product-list><row><name>Cuvée 1</name><price>20.00</price>
<vintage>2019</vintage><unit-size>75cl</unit-size><url>https://shop.example/1</url></row>
</product-list></wine-searcher-datafeed>"""
PRICE_TABLE = [["name", "vintage", "size", "price", "currency"], ["Cuvée 1", "2019", "75cl", "20.00", "USD"]]


@pytest.mark.cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    "data",
    [VIVINO.encode(), WINE_SEARCHER.encode(), workbook(PRICE_TABLE)],
    ids=["Vivino", "Wine-Searcher", "a workbook"],
)
def test_a_feed_in_any_format_of_price_lists_is_followed(open_shop: OpenShop, settings: Any, data: bytes) -> None:
    """The command asks for what the file does not say."""
    shelf(1)
    feed = Shop()
    settings.ALLOWED_PRIVATE_SERVERS = [feed.host]
    url = feed.shows("/feed", data)
    is_xml = data.startswith(b"<")  # these link their shop, but name no currency
    options = {"--currency": "USD"} if is_xml else {"--name": "Cave Essai"}
    options["--tax"] = "included"
    for missing in options:
        others = [f"{name}={value}" for name, value in options.items() if name != missing]
        with pytest.raises(CommandError, match=missing):
            call_command("follow_shop", url, "--yes", *others, stdout=StringIO())
        assert not (PriceSource.objects.exists() or Merchant.objects.exists())
    call_command(
        "follow_shop", url, "--yes", *(f"{name}={value}" for name, value in options.items()), stdout=StringIO()
    )
    assert Merchant.objects.get().name == options.get("--name", "shop.example")
    assert prices() == {"wn_1": "20.00"}
    feed.close()


@pytest.mark.expensive
def test_the_command_does_not_follow_a_feed_that_would_be_refused(open_shop: OpenShop, settings: Any) -> None:
    feed = Shop()
    settings.ALLOWED_PRIVATE_SERVERS = [feed.host]
    url = feed.shows("/feed", workbook([["Wine", "Bottles", "Price USD"], ["Hollin Barolo 2019", 4, 70]]))
    with pytest.raises(CommandError, match=r"Is “Bottles” the stock.*/shops/\d+$"):
        call_command("follow_shop", url, "--yes", stdout=StringIO())
    assert PriceSource.objects.get().followed_at is None
    feed.close()


@pytest.mark.slow
def test_a_preview_with_a_question_is_followed_once_it_is_answered(
    open_shop: OpenShop, settings: Any, client: Client
) -> None:
    feed = Shop()
    settings.ALLOWED_PRIVATE_SERVERS = [feed.host]
    table = workbook([["Wine", "Bottles", "Price USD"], ["Hollin Barolo 2019", 4, 70]])
    source = preview(feed.shows("/feed", table))
    page = staff(client, "change_pricesource").get(reverse("followed-shop", args=[source.pk]), follow=True)
    answers = {"name": "Hollin Wines", "tax": "included"}
    assert "Publish prices" not in page.text
    assert "Nothing was published." in press(page, "Show offers", act="publish", **answers).text
    assert PriceSource.objects.get().followed_at is None

    answered = press(page, "Show offers", **answers, **{"sheet0-column_1": "quantity"})
    merchant_page = press(answered, "Publish prices")
    assert "You now follow Hollin Wines." in merchant_page.text
    drain(SUBSCRIPTIONS)
    assert AnyOffer.objects.count() == 1

    press(reload(merchant_page), "Pause merchant")
    assert "We won’t check this shop" in press(merchant_page, "Check now").text
    feed.close()


@pytest.mark.expensive
def test_an_address_without_a_price_list_says_what_we_can_read(open_shop: OpenShop) -> None:
    shop = open_shop("pages", count=0)
    source = preview(shop)
    assert source.error.startswith("There is no price list here. Enter the address of a Shopify or WooCommerce shop")
    assert preview(f"{shop.address}/none").error == "The page was not found (HTTP 404)."
    assert not Merchant.objects.exists()


@pytest.mark.parametrize("address", ["ftp://shop.example", "https://", "https://user:secret@shop.example", "a b"])
def test_an_invalid_address_is_refused_at_once(db: None, address: str) -> None:
    with pytest.raises(services.SourceRefusedError):
        services.add_source(address=address)
    assert not Delivery.objects.exists()


def test_only_servers_that_the_settings_name_may_be_private(open_shop: OpenShop, settings: Any) -> None:
    shop = open_shop()
    settings.ALLOWED_PRIVATE_SERVERS = []
    with pytest.raises(services.SourceRefusedError, match="not on the public internet"):
        services.add_source(address=shop.address)
    by_name = preview(f"http://localhost:{shop.port}")
    assert by_name.error == "The address is not on the public internet."
    assert shop.requests == []


@pytest.mark.slow
def test_prices_of_variants_and_variations_count_by_their_size(open_shop: OpenShop) -> None:
    shelf(1)
    options = {"75cl": "20.50", "Magnum": "45.00", "6 x 75cl": "110.00"}
    for system in ("shopify", "woocommerce"):
        shop = open_shop(system)
        shop.bottles = [ShopBottle("Cuvée 1 2019", "20.50", "Domaine Essai", options=options)]
        source = follow(shop)
        prices = AnyOffer.objects.filter(merchant=source.merchant, terms="").values_list("wine__size_ml", "price_usd")
        assert {size: str(price) for size, price in prices} == {750: "20.50", 1500: "45.00"}


@pytest.mark.cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("system", ["shopify", "woocommerce"])
def test_a_changed_price_is_published_and_an_unchanged_list_is_stored_once(open_shop: OpenShop, system: str) -> None:
    shelf(3)
    shop = open_shop(system)
    source = follow(shop)
    seen_at = AnyOffer.objects.get(wine="wn_1").seen_at
    file = source.file
    check(source)
    assert shop.unchanged
    assert AnyOffer.objects.get(wine="wn_1").seen_at > seen_at
    assert len(new_prices()) == 3
    with connection.cursor() as cursor:
        cursor.execute("SELECT count(*) FROM pricing_cataloguepiece")
        assert cursor.fetchone() == (1,)
    assert source.file != file
    shop.change("Cuvée 1 2019", price="18.00")
    check(source)
    assert prices()["wn_1"] == "18.00"
    assert new_prices()[3:] == ["18.00"]


@pytest.fixture
def two_per_page(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(f"{LISTS}.shopify.price_list.SHOPIFY_PAGE", 2)
    monkeypatch.setattr(f"{LISTS}.woocommerce.price_list.WOOCOMMERCE_PAGE", 2)


@pytest.mark.expensive
@pytest.mark.parametrize(("system", "unchanged"), [("shopify", ["1", "3", "4"]), ("woocommerce", ["1", "3"])])
def test_a_shop_sends_only_the_pages_that_have_changed(
    open_shop: OpenShop, two_per_page: None, system: str, unchanged: list[str]
) -> None:
    shelf(5)
    shop = open_shop(system, 5)
    source = follow(shop)
    shop.unchanged.clear()
    shop.change("Cuvée 3 2019", price="18.00")
    check(source)
    assert re.findall(r"&page=(\d)", " ".join(shop.unchanged)) == unchanged
    check(source)  # would end the offers that are missing
    assert prices() == {**dict.fromkeys(("wn_1", "wn_2", "wn_4", "wn_5"), "20.00"), "wn_3": "18.00"}


@pytest.mark.expensive
@pytest.mark.parametrize("system", ["shopify", "woocommerce"])
def test_a_page_after_unchanged_ones_is_added_and_removed(open_shop: OpenShop, two_per_page: None, system: str) -> None:
    shelf(7)
    shop = open_shop(system, 6)
    source = follow(shop)
    shop.bottles = cuvees(7)
    check(source)
    assert len(prices()) == 7
    shop.bottles = cuvees(6)
    check(check(source))
    assert (len(prices()), source.error) == (6, "")


@pytest.mark.slow
def test_a_failing_page_changes_nothing_and_is_tried_again(open_shop: OpenShop, settings: Any) -> None:
    shelf(3)
    shop = open_shop()
    source = follow(shop)
    shop.bottles = cuvees(1, "1.00")
    for failures, answer in enumerate(("500", "ok, garbage", "reset"), start=1):
        shop.script = EmailScript(answer)
        check(source)
        assert source.failures == failures
        assert source.error
        assert prices() == dict.fromkeys(("wn_1", "wn_2", "wn_3"), "20.00")
        assert source.due_at is not None
        assert source.due_at > timezone.now() + timedelta(minutes=55)
    assert not DeadLetter.objects.exists()


@pytest.mark.slow
def test_a_shrunken_list_only_lapses_offers_until_an_operator_accepts_it(open_shop: OpenShop) -> None:
    shelf(10)
    shop = open_shop(count=10)
    source = follow(shop)
    shop.bottles = cuvees(2, "18.00")
    for _ in range(3):
        check(source)
        assert "far fewer products" in source.error
        assert (len(prices()), AnyOffer.objects.filter(withdrawn_at=F("lapsed_at")).count()) == (2, 8)
    assert source.file is not None
    assert importer.accept_size(file_id=source.file.pk)
    check(source)
    check(source)
    assert (source.error, prices()) == ("", {"wn_1": "18.00", "wn_2": "18.00"})


@pytest.mark.slow
@pytest.mark.parametrize(("system", "script"), [("shopify", ""), ("shopify", "ok*2, 400"), ("woocommerce", "")])
def test_a_list_that_is_cut_off_changes_nothing_and_says_so(
    open_shop: OpenShop, monkeypatch: pytest.MonkeyPatch, two_per_page: None, system: str, script: str
) -> None:
    """Shopify refuses to show more than 25,000 products."""
    shelf(5)
    monkeypatch.setattr(f"{LISTS}.{system}.price_list.MAX_PAGES", 9 if script else 3)
    shop = open_shop(system, 4)
    source = follow(shop)
    shop.bottles = cuvees(10, "18.00")[2:]
    for _ in range(3):
        shop.script = EmailScript(script)
        check(source)
        assert source.error.startswith("The list is cut off after ")
        assert prices() == dict.fromkeys(("wn_1", "wn_2", "wn_3", "wn_4"), "20.00")
    shop.script = EmailScript(f"ok, {script}")
    assert "is cut off" in preview(open_shop(system, 7) if not script else shop.address + "/collections/red").error


@pytest.mark.slow
def test_a_missing_product_has_no_price_until_it_is_listed_again(open_shop: OpenShop) -> None:
    shelf(10)
    shop = open_shop(count=10)
    source = follow(shop)
    for _ in range(2):
        shop.bottles = cuvees(9)
        check(source)
        assert "wn_10" not in prices()
        shop.bottles = cuvees(10)
        check(source)
        assert len(prices()) == 10
    shop.bottles = cuvees(9)
    check(source)
    check(source)
    assert "wn_10" not in prices()
    assert len(prices()) == 9


@pytest.mark.slow
def test_a_list_in_another_format_is_not_misread(open_shop: OpenShop, settings: Any) -> None:
    shelf(1)
    feed = Shop()
    settings.ALLOWED_PRIVATE_SERVERS = [feed.host]
    url = feed.shows("/list", csv(row(1)))
    source = follow(url)
    feed.shows("/list", b"<!doctype html><title>Sign in</title>")
    check(source)
    assert "leads to a web page" in source.error
    assert prices() == {"wn_1": "20.00"}
    feed.close()


@pytest.mark.slow
def test_a_shop_that_disappears_raises_an_alarm_after_a_while(open_shop: OpenShop, settings: Any) -> None:
    shelf(3)
    shop = open_shop()
    source = follow(shop)
    shop.script = EmailScript("404*9")
    check(source)
    now = timezone.now()
    assert list(find_missing_prices(now + timedelta(days=2))) == []
    [condition] = find_missing_prices(now + timedelta(days=4))
    assert f"{shop.address} has had no complete price list for 4 d" in condition.summary
    assert "HTTP 404" in condition.summary
    assert len(prices()) == 3


def test_robots_txt_is_obeyed(open_shop: OpenShop) -> None:
    shop = open_shop()
    shop.robots = "User-agent: *\nDisallow: /admin\n\nUser-agent: Winecellar\nDisallow: /\n"
    assert preview(shop).error == "The site’s robots.txt does not allow us to read it."
    assert shop.paths == ["/robots.txt"]


def test_shop_owners_learn_on_the_site_how_to_opt_out(client: Client, open_shop: OpenShop) -> None:
    [lines] = re.findall(r'<code id="opt-out">(.*?)</code>', client.get("/feeds/").content.decode(), re.DOTALL)
    shop = open_shop()
    shop.robots = lines
    assert "robots.txt does not allow us" in preview(shop).error


def read_robots(shop: LocalShop, text: str, source: PriceSource) -> PriceSource:
    """Checks a source after its shop has changed its robots.txt."""
    shop.robots = text
    FetchHost.objects.update(robots_at=None)
    return check(source)


@pytest.mark.slow
def test_offers_end_when_robots_txt_forbids_us_for_days_but_not_after_an_odd_answer(open_shop: OpenShop) -> None:
    shelf(3)
    shop = open_shop()
    source = follow(shop)
    forbidden, days = "User-agent: *\nDisallow: /\n", timedelta(days=4)
    read_robots(shop, forbidden, source)
    PriceSource.objects.update(forbidden_since=timezone.now() - days)
    shop.script = EmailScript("404")
    assert "404" in read_robots(shop, "", source).error
    assert source.forbidden_since is None, "it allows us again, whatever else is wrong"
    shop.script = EmailScript("")
    PriceSource.objects.update(forbidden_since=timezone.now() - days)
    assert read_robots(shop, "", source).error == ""
    for _ in range(3):
        read_robots(shop, forbidden, source)
        assert "robots.txt" in source.error
        assert (source.stopped_at, len(prices())) == (None, 3)
    PriceSource.objects.update(forbidden_since=timezone.now() - days)
    read_robots(shop, forbidden, source)
    assert source.stopped_at
    assert "robots.txt" in source.error
    assert prices() == {}
    services.follow(source=source, now=timezone.now())
    assert read_robots(shop, "", source).error == ""
    assert len(prices()) == 3


@pytest.mark.expensive
def test_a_shop_that_moved_is_followed_at_its_new_address(open_shop: OpenShop) -> None:
    shelf(3)
    shop = open_shop()
    source = follow(shop)
    PriceSource.objects.update(stopped_at=timezone.now())  # the command to end its offers still waits
    assert "We are still removing the offers" in preview(f"{shop.address}/collections/red").error
    check(source)
    assert prices() == {}
    services.discard(source=preview(f"{shop.address}/collections/red"))
    assert not hosts.sends_prices(Merchant.objects.get()), "people may add its bottles"
    moved = preview(f"{shop.address}/collections/red")
    assert moved.merchant == source.merchant
    CatalogueFile.objects.update(as_of=timezone.now() - timedelta(days=2))  # so the shop is read again
    services.follow(source=moved, now=timezone.now())
    assert check(moved).stopped_at is None
    assert len(prices()) == 3


@pytest.mark.slow
def test_a_price_leads_back_to_the_list_that_we_downloaded(client: Client, open_shop: OpenShop) -> None:
    shelf(3)
    follow(open_shop())
    history = load_event_history(AnyOffer.objects.get(wine="wn_2").event_id)
    assert history is not None
    [file] = [fact for fact in history.origin if fact.name == "Catalogue file"]
    page = staff(client, "view_cataloguefile").get(file.url).content.decode()
    assert "Cuvée 2 2019" in page
    assert "Cuvée 1 2019" not in page, "the document is shown from the product on"


@pytest.mark.slow
def test_a_list_that_our_code_cannot_process_is_a_dead_letter_until_it_is_redriven(
    open_shop: OpenShop, monkeypatch: pytest.MonkeyPatch, settings: Any
) -> None:
    shelf(3)
    settings.MAX_RECEIVES = 1
    shop = open_shop()
    source = preview(shop)
    with monkeypatch.context() as broken:
        broken.setattr(importer, "step", lambda *_, **__: 1 / 0)
        services.follow(source=source, now=timezone.now())
        drain(SUBSCRIPTIONS)
    dead_letter = DeadLetter.objects.get()
    assert dead_letter.subscription_name == "catalogue-refresh"
    raw = load_details(dead_letter, now=timezone.now()).raw
    assert raw is not None
    assert "Cuvée 1 2019" in raw.text
    [condition] = find_missing_prices(timezone.now() + timedelta(days=4))
    assert "See the dead letters" in condition.summary
    dead_letters.redrive(
        selection=Selection(ids=(dead_letter.pk,)),
        kind=DeadLetterDecision.REDRIVE,
        by="on-call",
        note="fixed",
        now=timezone.now(),
    )
    drain(["dead-letter-redrive", *SUBSCRIPTIONS])
    assert len(prices()) == 3


@pytest.mark.slow
def test_shops_are_checked_on_a_site_with_its_own_hooks(open_shop: OpenShop, settings: Any) -> None:
    source = follow(open_shop())
    settings.HOOKS = "tests.helpers.jobs.routes"  # a module without any of the site's hooks
    PriceSource.objects.update(due_at=timezone.now(), succeeded_at=None)
    FetchHost.objects.update(free_at=timezone.now() - timedelta(days=1), next_start_at=timezone.now())
    run_schedule()
    source.refresh_from_db()
    assert source.succeeded_at is not None


@pytest.mark.slow
def test_an_unexpected_error_is_a_dead_letter_and_the_next_check_is_a_day_later(
    open_shop: OpenShop, monkeypatch: pytest.MonkeyPatch, settings: Any
) -> None:
    settings.MAX_RECEIVES = 1
    source = follow(open_shop())
    monkeypatch.setattr(f"{LISTS}.shopify.price_list.read", lambda *_, **__: 1 / 0)
    PriceSource.objects.update(due_at=timezone.now(), failures=4)  # those of the attempts before
    call_command("run_job", "due-sources", stdout=StringIO(), stderr=StringIO())
    drain(SUBSCRIPTIONS)
    assert DeadLetter.objects.get().message_type == "check_source"
    source.refresh_from_db()
    assert "our side" in source.error
    assert source.due_at is not None
    assert source.due_at > timezone.now() + timedelta(hours=20)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "path", "read_at"), [("shopify", "", "as_of"), ("feed", "/google.xml", "received_at")]
)
def test_a_preview_that_is_confirmed_days_later_is_read_again(
    open_shop: OpenShop, system: str, path: str, read_at: str
) -> None:
    shelf(3)
    shop = open_shop(system)
    source = preview(shop.address + path)
    drafts.answer_now(source.file, {"tax": "included"})
    CatalogueFile.objects.update(**{read_at: timezone.now() - timedelta(days=2)})
    shop.change("Cuvée 1 2019", price="18.00")
    services.follow(source=source, now=timezone.now())
    after_the_wait(source)
    assert sorted(new_prices()) == ["18.00", "20.00", "20.00"]


@pytest.mark.slow
def test_a_corrected_currency_counts_for_an_unchanged_list(open_shop: OpenShop) -> None:
    shelf(1)
    source = follow(open_shop(count=1, currency="EUR"))
    assert AnyOffer.objects.get().native_currency == "EUR"
    Merchant.objects.update(currency="USD")
    check(source)
    assert prices() == {"wn_1": "20.00"}


@pytest.mark.slow
def test_a_preview_that_was_interrupted_can_be_repeated(open_shop: OpenShop, monkeypatch: pytest.MonkeyPatch) -> None:
    shelf(3)
    shop = open_shop()

    def interrupt(*_: Any) -> None:
        raise KeyboardInterrupt

    with monkeypatch.context() as interrupted, pytest.raises(KeyboardInterrupt):
        interrupted.setattr(files, "run", interrupt)
        check_source(services.add_source(address=shop.address).pk)
    assert CatalogueFile.objects.get().status == "receiving"
    follow(shop)
    assert len(prices()) == 3


@pytest.mark.slow
def test_a_preview_that_failed_can_be_repeated(open_shop: OpenShop, settings: Any) -> None:
    feed = Shop()
    settings.ALLOWED_PRIVATE_SERVERS = [feed.host]
    source = preview(feed.shows("/list", b"Closed for the holidays\n"))
    assert source.error
    assert not (Merchant.objects.exists() or CatalogueFile.objects.exists())
    feed.shows("/list", csv(row(1)))
    assert (check(source).error, source.kind) == ("", "feed")
    feed.close()


@pytest.mark.slow
def test_cancelling_deletes_neither_a_followed_shop_nor_a_merchant_with_a_key(open_shop: OpenShop) -> None:
    source = preview(open_shop())
    assert source.merchant is not None
    create_key(merchant=source.merchant, note="", now=timezone.now())
    services.discard(source=source)
    assert Merchant.objects.get().feed_keys.exists()
    followed = follow(open_shop())
    services.stop(source=followed, now=timezone.now())
    services.discard(source=followed)
    assert PriceSource.objects.get() == followed


@pytest.mark.slow
def test_offers_end_when_the_shop_is_no_longer_followed(open_shop: OpenShop) -> None:
    shelf(3)
    shop = open_shop()
    source = follow(shop)
    services.stop(source=source, now=timezone.now())
    check(source)
    assert prices() == {}
    services.follow(source=source, now=timezone.now())
    check(source)
    assert len(prices()) == 3


@pytest.mark.slow
def test_a_shop_that_sends_its_own_files_is_no_longer_read(open_shop: OpenShop) -> None:
    shelf(3)
    shop = open_shop()
    source = follow(shop)
    assert source.merchant is not None
    taken(source.merchant, csv(row(1, 19)), hours=24 * 3650)
    requests = len(shop.requests)
    check(source)
    assert source.stopped_at
    assert source.error == "The shop sends its own price lists now, so we no longer follow it."
    assert (len(shop.requests), prices()) == (requests, {"wn_1": "19.00"})


@pytest.mark.slow
def test_a_shop_is_followed_once(open_shop: OpenShop) -> None:
    shop = open_shop()
    follow(shop)
    with pytest.raises(services.SourceRefusedError, match="already follow"):
        services.add_source(address=f"{shop.address}/")
    assert preview(f"{shop.address}/collections/red").error == f"You already follow this shop as {shop.address}."


@pytest.mark.slow
def test_due_shops_are_queued_once_and_forgotten_previews_are_deleted(open_shop: OpenShop, settings: Any) -> None:
    followed, looked_at = follow(open_shop()), preview(open_shop())
    PriceSource.objects.update(due_at=timezone.now(), created_at=timezone.now() - timedelta(days=30))
    for _ in range(2):
        call_command("run_job", "due-sources", stdout=StringIO(), stderr=StringIO())
    assert Delivery.objects.get(subscription__name="source-checking").key == str(followed.pk)
    assert not PriceSource.objects.filter(pk=looked_at.pk).exists()
    assert not Merchant.objects.filter(pk=looked_at.merchant_id).exists()
    assert CatalogueFile.objects.filter(merchant=followed.merchant).exists()


@pytest.mark.slow
def test_an_item_of_an_unchanged_feed_ends_at_its_expiration_date(site: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    shelf(1)
    tomorrow = timezone.now() + timedelta(days=1)
    feed = (
        '<rss xmlns:g="http://base.google.com/ns/1.0"><channel><item><g:id>1</g:id>'
        "<title>Domaine Essai Cuvée 1 2019</title><g:price>20.00 USD</g:price>"
        f"<g:expiration_date>{tomorrow:%Y-%m-%dT%H:%MZ}</g:expiration_date></item></channel></rss>"
    )
    source = follow(site.shows("/feed.xml", feed.encode()))
    assert prices() == {"wn_1": "20.00"}
    monkeypatch.setattr(timezone, "now", lambda: tomorrow)
    check(source)
    assert prices() == {}
