"""A shop that limits us is read to its end, and what it has sent counts meanwhile."""

import json
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from email.utils import format_datetime
from io import StringIO

import pytest
from django.core.management import CommandError, call_command
from django.db.models import F
from django.utils import timezone

from jobs.models import DeadLetter, Delivery
from jobs.worker.process.draining import drain
from pricing.catalogues import leases
from pricing.catalogues.importing import importer
from pricing.fetching import shopify_pace
from pricing.fetching.client import FetchError
from pricing.fetching.hosts import HostBusyError
from pricing.following.product_pages.reader import extract_product
from pricing.following.shops import downloader
from pricing.following.shops.downloader import download_document
from pricing.following.shops.sitemap import visits
from pricing.following.sources import services, waiting
from pricing.following.sources.checks import check_source
from pricing.management.commands import follow_shop
from pricing.models import AnyOffer, FetchHost, PriceSource, SavedDownload
from tests.helpers.catalogues.importing import shelf
from tests.helpers.pictures.shop import Answer, open_shop
from tests.helpers.pricing.admin import staff
from tests.helpers.sources.following import (
    SUBSCRIPTIONS,
    after_the_wait,
    check,
    follow,
    found_in,
    preview,
    quoted,
    run_schedule,
)
from tests.helpers.sources.limits import NUMBERS, SHOPIFY_PAGE, refusal, shopify, wait_to_the_end
from tests.helpers.sources.sitemap_shops import index, offer, page, product, urlset

pytestmark = pytest.mark.django_db(transaction=True)
WOOCOMMERCE_PAGE = "/wp-json/wc/store/v1/products?per_page=100&page={}&orderby=id&order=asc&catalog_visibility=catalog"


def shopify_without_cookies(site, price="20.00"):
    return shopify(site, price, sends_cookie=False)


def woocommerce(site, price="20.00"):
    for number in NUMBERS:
        prices = {"price": price.replace(".", ""), "currency_code": "EUR", "currency_minor_unit": 2}
        wine = {"id": number, "name": f"Cuvée {number} 2019", "prices": prices, "is_password_protected": False}
        site.shows(WOOCOMMERCE_PAGE.format(number), json.dumps([wine]).encode(), headers={"X-WP-TotalPages": "3"})
    return site.shows("/", page("Home", '<link rel="https://api.w.org/" href="/wp-json/">'))


def sitemap(site, price="20.00"):
    pages = [site.shows(f"/w{number}", product(f"Cuvée {number} 2019", offer(price))) for number in NUMBERS]
    site.shows("/sitemap.xml", index(site.shows("/a.xml", urlset(*pages[:2])), site.shows("/b.xml", urlset(pages[2]))))
    return site.shows("/", page("Home"))


LISTS = [(shopify, SHOPIFY_PAGE), (shopify_without_cookies, SHOPIFY_PAGE), (woocommerce, WOOCOMMERCE_PAGE)]


def prices():
    return [price.removesuffix(" EUR") for _, price in sorted(quoted().items())]


def waits_for():
    """Returns the delay of the one check that is queued."""
    return Delivery.objects.get(subscription__name="source-checking").visible_at - timezone.now()


@pytest.fixture(autouse=True)
def _wines(monkeypatch):
    monkeypatch.setattr(visits, "read_product", extract_product)
    shelf(3)


@pytest.mark.cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("shop", [shopify, shopify_without_cookies, woocommerce, sitemap])
@pytest.mark.parametrize("status", [429, 503])
def test_a_shop_that_refuses_each_request_once_is_read_to_its_end_and_sends_nothing_twice(site, shop, status):
    address = shop(site)
    paths = ["/robots.txt", *site.answers]
    site.first = {path: [refusal(status)] for path in paths}
    source = wait_to_the_end(preview(address))
    assert (source.error, found_in(source).rows) == ("", 3)
    asked = [path for path in site.paths if path in paths]
    assert asked[::2] == asked[1::2], "a refused request is the next one"
    assert max(map(site.paths.count, site.paths)) == 2
    services.follow(source=source, now=timezone.now())
    drain(SUBSCRIPTIONS)
    assert prices() == ["20.00"] * 3

    shop(site, "18.00")
    site.first = {path: [refusal(status)] for path in site.answers}
    wait_to_the_end(check(source))
    assert (source.error, source.failures, prices()) == ("", 0, ["18.00"] * 3)
    assert source.succeeded_at > source.checked_at
    assert not SavedDownload.objects.exists()
    assert not DeadLetter.objects.exists()


@pytest.mark.parametrize(
    ("retry_after", "seconds"),
    [("90", 90), ("date", 600), ("", 15), ("0", 15), ("soon", 15), ("-1", 15), ("99999999999999999999", 86_400)],
)
def test_a_check_waits_in_the_queue_as_long_as_the_shop_asks(site, retry_after, seconds):
    before = timezone.now()
    if retry_after == "date":
        retry_after = format_datetime(datetime.now(UTC) + timedelta(seconds=601), usegmt=True)
    site.first["/"] = [refusal(retry_after=retry_after)]
    source = preview(shopify(site))
    wait = timedelta(seconds=seconds)
    assert before + wait <= source.resumes_at <= timezone.now() + wait + timedelta(seconds=1)
    assert before + wait <= timezone.now() + waits_for() <= timezone.now() + wait + timedelta(seconds=2)


@pytest.mark.cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(("shop", "list_page"), LISTS)
@pytest.mark.parametrize("answer", [refusal(), refusal(500, "")], ids=["refused", "failing"])
def test_the_prices_before_a_page_that_is_never_sent_count_and_no_offer_ends(site, shop, list_page, answer):
    source = follow(shop(site))
    succeeded_at = source.succeeded_at
    for price in ("19.00", "18.00", "17.00"):
        shop(site, price)
        site.answers[list_page.format(2)] = answer
        SavedDownload.objects.update(read_at=F("read_at") - timedelta(days=2))
        check(source)
        assert prices() == [price, "20.00", "20.00"]
        wait_to_the_end(source)
        assert f"(HTTP {answer.status})" in source.error
        assert source.succeeded_at == succeeded_at
    shop(site, "17.00")
    assert (check(source).error, prices()) == ("", ["17.00"] * 3)


@pytest.mark.slow
@pytest.mark.parametrize("sends_cookie", [True, False])
def test_a_part_of_a_list_in_a_new_currency_is_not_used(site, sends_cookie):
    source = follow(shopify(site))
    shopify(site, "17.00", currency="GBP", sends_cookie=sends_cookie)
    site.first[SHOPIFY_PAGE.format(2)] = [refusal()]
    check(source)
    assert prices() == ["20.00"] * 3
    wait_to_the_end(source)
    assert prices() == ["17.00 GBP"] * 3


@pytest.mark.slow
def test_prices_have_the_time_at_which_the_list_was_begun(site):
    source = follow(shopify(site))
    shopify(site, "18.00")
    site.first[SHOPIFY_PAGE.format(2)] = [refusal()]
    check(source)
    resumed_at = timezone.now()
    wait_to_the_end(source)
    assert source.file.as_of < resumed_at
    assert AnyOffer.objects.filter(native_price="18.00").count() == 3


@pytest.mark.slow
def test_a_check_whose_worker_dies_continues_with_the_same_page(site, monkeypatch):
    def die_at_the_third(url, **options):
        if url.endswith("page=3"):
            raise KeyboardInterrupt
        return download_document(url, **options)

    source = services.add_source(address=shopify(site))
    with monkeypatch.context() as dying, pytest.raises(KeyboardInterrupt):
        dying.setattr(downloader, "download_document", die_at_the_third)
        check_source(source.pk)
    site.requests.clear()
    assert found_in(check(source)).rows == 3
    assert [path for path in site.paths if "/products/" not in path] == [SHOPIFY_PAGE.format(3), SHOPIFY_PAGE.format(4)]


@pytest.mark.slow
def test_a_long_list_is_read_in_turns(site, monkeypatch):
    monkeypatch.setattr(downloader, "TURN", timedelta(0))
    source = services.add_source(address=woocommerce(site))
    assert [check_source(source.pk) for _ in NUMBERS] == [timedelta(0), timedelta(0), None]
    assert len(site.paths) == len(set(site.paths))


@pytest.mark.slow
def test_a_damaged_page_is_not_kept_for_the_next_check(site):
    source = follow(shopify(site))
    site.first[SHOPIFY_PAGE.format(2)] = [Answer(b"{")]
    assert "valid JSON" in check(source).error
    assert check(source).error == ""


@pytest.mark.slow
def test_a_shop_is_read_although_it_never_sends_its_meta_file(site):
    address = shopify_without_cookies(site)
    site.answers["/meta.json"] = refusal()
    assert found_in(wait_to_the_end(preview(address))).rows == 3


@pytest.mark.expensive
def test_a_shop_is_read_although_it_never_sends_one_product_page(site):
    address = sitemap(site)
    site.answers["/w2"] = refusal()
    assert found_in(wait_to_the_end(preview(address))).rows == 2


@pytest.mark.expensive
@pytest.mark.parametrize(
    ("answer", "cause"),
    [
        (refusal(body=b"local_rate_limited"), "Shopify limits automated readers"),
        (refusal(retry_after=""), "The shop limits automated readers"),
        (refusal(503), "The shop may be down"),
    ],
)
def test_after_lasting_refusals_the_page_says_what_helps(client, site, answer, cause):
    site.answers["/robots.txt"] = answer
    source, operator = preview(site.url("/")), staff(client, "view_pricesource")
    assert "Next attempt:" in operator.get(f"/shops/{source.pk}").content.decode()
    wait_to_the_end(source)
    text = operator.get(f"/shops/{source.pk}").content.decode()
    assert cause in text
    assert "product feed" in text
    assert site.paths == ["/robots.txt"] * waiting.MAX_REFUSALS
    assert {headers["User-Agent"].partition("/")[0] for _, headers in site.requests} == {"Winecellar"}
    assert not Delivery.objects.exists()
    assert check(source).resumes_at, "“Try again” waits again"


@pytest.mark.expensive
def test_a_followed_shop_is_shown_as_waiting_and_is_not_queued_twice(client, site):
    source = follow(shopify(site))
    PriceSource.objects.update(due_at=timezone.now(), early_at=timezone.now())
    site.first[SHOPIFY_PAGE.format(3)] = [refusal(retry_after="50000")]
    run_schedule()
    run_schedule()
    assert waits_for() > timedelta(hours=13)
    assert PriceSource.objects.get().due_at > timezone.now() + waits_for()
    text = staff(client, "view_pricesource").get(f"/shops/{source.pk}", follow=True).content.decode()
    assert all(part in text for part in ("Waiting", "2 pages read so far", "Shopify limits automated readers"))


@pytest.mark.expensive
@pytest.mark.parametrize(("shop", "list_page"), LISTS)
def test_a_shop_whose_rest_takes_long_is_previewed_and_followed_with_what_it_has_sent(site, shop, list_page):
    address = shop(site)
    site.first[list_page.format(3)] = [refusal(retry_after="7200")]
    source = follow(address)
    assert (prices(), source.succeeded_at) == (["20.00"] * 2, None)
    assert source.note.startswith("We have only a part of the shop’s list so far. The site is busy")
    assert source.due_at > timezone.now() + timedelta(minutes=110)
    check(source)
    assert (prices(), source.note) == (["20.00"] * 3, "")
    assert site.paths.count(list_page.format(1)) == 1


@pytest.fixture
def other_site(site, settings):
    with open_shop() as other:
        settings.ALLOWED_PRIVATE_SERVERS = [site.host, other.host]
        yield other


@pytest.mark.expensive
@pytest.mark.parametrize(("other_shop", "has_to_wait"), [(shopify, True), (woocommerce, False)])
def test_a_refusal_by_shopify_pauses_all_its_shops_and_no_others(site, other_site, other_shop, has_to_wait):
    source, other = follow(shopify(site)), follow(other_shop(other_site))
    site.first[SHOPIFY_PAGE.format(1)] = [refusal(retry_after="86400")]
    other_site.requests.clear()
    check_source(source.pk)
    wait = check_source(other.pk)
    assert (wait is not None, not other_site.requests) == (has_to_wait, has_to_wait)
    assert wait is None or wait <= shopify_pace.LONGEST_PAUSE


@pytest.mark.parametrize(
    "answer",
    [Answer(headers={"powered-by": "Shopify"}), Answer(b"<script>Shopify.shop = 'a'"), Answer(status=430)],
    ids=["header", "page", "status"],
)
def test_shopify_is_recognised_by_its_answers(site, answer):
    site.answers["/products/one"] = answer
    with suppress(FetchError):
        download_document(site.url("/products/one"))
    assert FetchHost.objects.get(host=site.host).is_shopify


@pytest.mark.parametrize(("was_refused", "hours"), [(False, 1), (True, 3)])
def test_shopify_shops_take_turns_and_only_the_next_one_waits_in_its_thread(settings, monkeypatch, was_refused, hours):
    slept = []
    settings.FETCH_PAUSE = timedelta(hours=1)
    if was_refused:
        shopify_pace.slow_down(timedelta(0))
    monkeypatch.setattr(shopify_pace, "sleep", slept.append)
    for _ in range(4):
        try:
            shopify_pace.wait_for_turn()
        except HostBusyError as busy:
            slept.append(-busy.wait.total_seconds())
    assert [round(seconds / 3600) for seconds in slept] == [0, hours, -2 * hours, -3 * hours]


def test_no_thread_waits_for_a_host_that_is_refusing_us(site):
    site.first["/robots.txt"] = [refusal()]
    with pytest.raises(FetchError):
        download_document(site.url("/"))
    with pytest.raises(HostBusyError):
        download_document(site.url("/"))


@pytest.mark.slow
def test_the_command_shows_its_progress_while_it_waits(site, monkeypatch):
    monkeypatch.setattr(follow_shop, "sleep", lambda _: FetchHost.objects.update(free_at=timezone.now()))
    site.first[SHOPIFY_PAGE.format(3)] = [refusal()]
    out = StringIO()
    call_command("follow_shop", shopify(site), "--yes", stdout=out)
    assert "Pages read so far: 4. The site is busy (HTTP 429). Waiting 1 minute …" in out.getvalue()
    assert prices() == ["20.00"] * 3


@pytest.mark.slow
def test_a_worker_continues_when_the_command_is_stopped(site, monkeypatch):
    def interrupt(_):
        raise KeyboardInterrupt

    monkeypatch.setattr(follow_shop, "sleep", interrupt)
    site.first[SHOPIFY_PAGE.format(3)] = [refusal()]
    with pytest.raises(CommandError, match="A worker reads the rest"):
        call_command("follow_shop", shopify(site), "--yes", stdout=StringIO())
    assert found_in(after_the_wait(PriceSource.objects.get())).rows == 3


@pytest.mark.slow
def test_the_command_says_that_a_worker_has_taken_the_import(site, monkeypatch):
    run = importer.run

    def run_after_a_worker(*, file_id, now):
        leases.claim(file_id=file_id, now=now)
        return run(file_id=file_id, now=now)

    monkeypatch.setattr(importer, "run", run_after_a_worker)
    out = StringIO()
    call_command("follow_shop", shopify(site), "--yes", stdout=out)
    assert "A worker has taken over the import" in out.getvalue()
    assert "You now follow this shop" in out.getvalue()
