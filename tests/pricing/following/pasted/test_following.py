"""A person pastes the address of a bottle's page, confirms what we have read, and hears of that bottle only."""

from datetime import timedelta

import pytest
from django.test import Client
from django.utils import timezone

from alerts.models import Alert, PageRequest
from alerts.pasted.scheduled_jobs import stop_unwatched_pages
from jobs.models import Delivery
from jobs.testing import run_pending
from pricing import labels
from pricing.feeds.credentials import create_key
from pricing.following.pasted import checks
from pricing.following.shops import product_downloads
from pricing.following.sources import services as sources
from pricing.models import (
    AnyOffer,
    FetchHost,
    FollowedBottle,
    HeldPrice,
    Listing,
    Merchant,
    PriceSource,
    Wine,
)
from tests.helpers import cast
from tests.helpers.cast import person
from tests.helpers.pasted.checks import run_job
from tests.helpers.pasted.markup import NAME, offer, page, show
from tests.helpers.pasted.sharing import trust
from tests.helpers.pasted.user import choose, follow_page, form_of, next_day, paste, signed_in, submit, text_of, work
from tests.helpers.pictures.shop import open_shop as other_site
from tests.helpers.sources.following import follow
from winecellar.demo.stubs.shops import ShopBottle

pytestmark = pytest.mark.django_db(transaction=True)

MONTROSE = ShopBottle("Château Montrose Saint-Estèphe 2016", "154.00", "Château Montrose")


@pytest.fixture
def client():
    return signed_in()


def in_stock():
    return list(AnyOffer.objects.filter(withdrawn_at=None).values_list("price_usd", flat=True))


@pytest.mark.expensive
@pytest.mark.parametrize(("refusals", "text"), [(1, "$154.00"), (2, "The site is busy")])
def test_a_page_is_asked_for_once_more_after_a_short_refusal(client, open_shop, refusals, text):
    shop = open_shop("pages", count=0, script=f"429:60*{refusals}")
    shop.bottles = [MONTROSE]
    address = paste(client, shop.page_of(MONTROSE))
    Delivery.objects.update(visible_at=timezone.now())
    work()
    assert text in text_of(client.get(address))


@pytest.mark.slow
@pytest.mark.parametrize("system", ["pages", "woocommerce"])
def test_a_confirmed_page_becomes_an_alert(client, open_shop, system):
    shop = open_shop(system, count=0)
    shop.bottles = [MONTROSE]
    address = paste(client, shop.page_of(MONTROSE), target="120")
    assert f"{MONTROSE.title} $154.00" in text_of(client.get(address))
    assert "Waiting for you to confirm" in text_of(client.get("/alerts/add"))
    assert not (Alert.objects.exists() or Wine.objects.exists() or Merchant.objects.exists())
    assert signed_in("bob").get(address).status_code == 404
    assert "Only you can see its price" in text_of(submit(client, address))
    alert, found = Alert.objects.get(), AnyOffer.objects.get()
    assert (alert.kind, alert.target, alert.wine.vintage, alert.wine.producer) == (
        "threshold",
        120,
        2016,
        "Château Montrose",
    )
    assert (found.price_usd, found.url, found.image_url.startswith(shop.address)) == (154, shop.page_of(MONTROSE), True)

    assert next_day() == []
    assert shop.unchanged, "the page is not sent again"
    assert AnyOffer.objects.get().seen_at > found.seen_at
    shop.change(MONTROSE.title, price="119.00")
    [email] = next_day()
    assert "$119.00" in email


@pytest.mark.expensive
def test_without_a_target_the_alert_is_for_arrivals_and_drops(client, site):
    follow_page(client, show(site, offer(), path="/a"))
    follow_page(client, show(site, offer(None, availability="SoldOut", priceCurrency="USD")))
    assert list(Alert.objects.order_by("pk").values_list("kind", flat=True)) == ["any", "any"]
    show(site, offer())
    [email] = next_day()
    assert "newly in stock" in email


@pytest.mark.expensive
@pytest.mark.parametrize("is_public", [False, True])
def test_the_alert_for_a_sold_out_page_promises_a_daily_check(client, site, is_public):
    alert_page = follow_page(client, show(site, offer(None, availability="SoldOut"))).request["PATH_INFO"]
    if is_public:
        trust()
        next_day()
    assert Listing.objects.exists() == is_public
    assert "We check the shop’s page once a day" in text_of(client.get(alert_page, follow=True))


@pytest.mark.slow
def test_a_page_that_is_too_long_is_called_too_large(client, site, monkeypatch):
    monkeypatch.setattr(product_downloads, "MAX_BYTES", 100)
    assert labels.PAGE_TOO_COMPLEX in text_of(client.get(paste(client, show(site, offer()))))


@pytest.mark.cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("price", [None, "154"])
def test_a_sold_out_bottle_of_a_trusted_shop_is_reported_when_it_arrives(client, site, price):
    follow_page(client, show(site, offer(price, availability="SoldOut", priceCurrency="USD")))
    trust()
    assert next_day() == []
    show(site, offer())
    [email] = next_day()
    assert "newly in stock" in email


@pytest.mark.slow
def test_with_several_offers_we_ask_and_follow_only_the_chosen_one(client, site):
    address = paste(client, show(site, offer("80", sku="H"), offer(sku="B")), target="120")
    assert "Which bottle do you want?" in text_of(client.get(address))
    chosen = choose(client, address, "$154.00")
    assert "doesn’t make the bottle size clear" in text_of(client.get(chosen))
    submit(client, chosen)
    show(site, offer("80", sku="H"), offer(sku="B", availability="OutOfStock"))
    assert (next_day(), in_stock()) == ([], [])
    show(site, offer("110", sku="B"), offer("80", sku="H"))
    assert "$110.00" in next_day()[0]


@pytest.mark.slow
def test_a_half_that_was_added_is_not_taken_for_the_bottle_when_it_is_all_that_is_left(client, site):
    follow_page(client, show(site, offer(), sku="F15"), target="120")
    for offers in ({"lowPrice": 80, "highPrice": 150, "priceCurrency": "USD"}, offer("80")):
        show(site, offers, sku="F15")
        assert (next_day(), in_stock()) == ([], [])
    show(site, offer("110"), sku="F15")
    assert "$110.00" in next_day()[0]


@pytest.mark.slow
def test_a_page_that_has_changed_since_it_was_shown_is_not_confirmed(client, site):
    address = paste(client, show(site, offer()))
    form = form_of(client, address)
    show(site, offer("80", name="Half"))
    sources.check_now(source=PriceSource.objects.get())
    work()
    assert "has just changed" in text_of(client.post(address, form))
    assert not Alert.objects.exists()


@pytest.mark.slow
def test_a_price_can_be_corrected_to_a_case_and_again_later(client, site):
    url = show(site, offer("240.00"))
    follow_page(client, url, target="35", bottles="6")
    case = AnyOffer.objects.exclude(terms="").get()
    assert (case.terms, case.price_usd, case.case_price) == ("case_6", 40, 240)
    assert "You already have this alert" in text_of(follow_page(client, url, target="35", bottles="6"))
    follow_page(client, url, target="35", bottles="3", size_ml="1500")
    assert Alert.live.get().wine == FollowedBottle.objects.get().private_wine
    assert (Alert.live.get().wine.size_ml, next_day()) == (1500, [])
    show(site, offer("99.00"))
    assert "$33.00" in next_day()[0]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "doubt"),
    [
        ("Surprise", "not sure that this is a wine"),
        ("Gin Lane 2019 Glass", "not sure"),
        (f"{NAME} Jeroboam", "size clear"),
    ],
)
def test_the_user_decides_what_we_doubt(client, site, name, doubt):
    address = paste(client, show(site, offer(), name=name))
    assert doubt in text_of(client.get(address))
    assert "Enter a year" in text_of(submit(client, address, vintage="soon", size_ml="3000"))
    submit(client, address, name="Ma Cuvée", vintage="nv", size_ml="3000")
    assert (Alert.objects.get().wine.full_name, in_stock()) == ("Ma Cuvée NV", [154])


@pytest.mark.slow
def test_an_unknown_currency_is_asked_for_and_a_new_one_is_no_drop(client, site):
    address = paste(client, show(site, offer(priceCurrency=""), body="$154.00"), target="150")
    assert "required" in text_of(submit(client, address))
    submit(client, address, currency="USD")
    show(site, offer("110.00", priceCurrency=""), body="£110.00")
    assert (next_day(), in_stock()) == ([], [])
    assert labels.OTHER_CURRENCY in text_of(client.get(f"/alerts/{Alert.objects.get().pk}"))


GOINGS = {
    "the next vintage": lambda site: show(site, offer("99"), name="Château Figeac 2016"),
    "a tenth of the price": lambda site: show(site, offer("15.40")),
    "a list": lambda site: site.shows("/figeac", status=301, headers={"Location": site.shows("/red", page().encode())}),
    "not found": lambda site: site.answers.clear(),
}


@pytest.mark.cases(2)
@pytest.mark.slow
@pytest.mark.parametrize("going", GOINGS)
def test_a_missing_bottle_is_sold_out_and_its_page_is_still_read(client, site, settings, going):
    follow_page(client, show(site, offer()), target="120")
    GOINGS[going](site)
    assert next_day() == []
    assert in_stock() == ([154] if going == "not found" else []), "one missing page may be a mistake"
    assert (next_day(), in_stock(), HeldPrice.objects.count()) == ([], [], 0)
    run_job("pasted-pages")
    assert next_day() == []

    long_ago = timezone.now() - settings.PAGE_MISSING_NOTICE
    FollowedBottle.objects.update(missing_since=long_ago)
    PriceSource.objects.update(succeeded_at=long_ago)
    PageRequest.objects.all().delete()
    for job in ("deleted-alerts", "pasted-pages", "pasted-pages"):
        run_job(job)
    assert next_day() == [f"alice: We can’t find your bottle at {site.host}"]
    show(site, offer("110"))
    assert "$110.00" in next_day()[0]
    assert FollowedBottle.objects.get().missing_since is None


@pytest.mark.slow
def test_a_shop_that_is_down_keeps_its_price_for_a_while(client, site, settings):
    follow_page(client, show(site, offer()))
    site.shows("/figeac", status=500)
    assert (next_day(), in_stock()) == ([], [154])
    long_ago = timezone.now() - 2 * settings.PAGE_GRACE_PERIOD
    PriceSource.objects.update(succeeded_at=long_ago)
    AnyOffer.objects.update(occurred_at=long_ago, seen_at=long_ago)
    assert (next_day(), in_stock()) == ([], [154]), "we have not tried meanwhile"
    PriceSource.objects.update(failures=20)
    assert (next_day(), in_stock()) == ([], [])
    assert AnyOffer.objects.get().lapsed_at == AnyOffer.objects.get().withdrawn_at
    show(site, offer())
    assert (next_day(), in_stock()) == ([], [154])


@pytest.mark.slow
def test_a_page_that_robots_txt_forbids_for_days_is_no_longer_read(client, site):
    follow_page(client, show(site, offer()))
    site.shows("/robots.txt", b"User-agent: *\nDisallow: /\n")
    for days, expected in ((0, [154]), (1, [154]), (4, [])):
        FetchHost.objects.update(robots_at=None)
        PriceSource.objects.update(forbidden_since=timezone.now() - timedelta(days=days) if days else None)
        next_day()
        assert in_stock() == expected
    assert FollowedBottle.objects.get().missing_reason == labels.BLOCKED_BY_ROBOTS


@pytest.mark.slow
def test_an_error_of_ours_ends_no_offer(client, site, monkeypatch, settings):
    follow_page(client, show(site, offer()))
    PriceSource.objects.update(succeeded_at=timezone.now() - 2 * settings.PAGE_GRACE_PERIOD)
    settings.MAX_RECEIVES = 1
    monkeypatch.setattr(checks, "read_product", lambda *_, **__: 1 / 0)
    sources.check_now(source=PriceSource.objects.get())
    run_pending("page-reading", raise_errors=False)
    assert ("our side" in PriceSource.objects.get().error, in_stock()) == (True, [154])


@pytest.mark.expensive
def test_a_page_that_cannot_be_read_is_a_message(client, site, settings):
    with other_site() as other:
        settings.ALLOWED_PRIVATE_SERVERS += [other.host]
        reasons = {
            site.shows("/", page().encode()): labels.NO_PRICE,
            site.url("/none"): "The page was not found (HTTP 404).",
            site.shows("/closed", status=403): "(HTTP 403). Some shops don’t allow price checks. Paste this wine’s",
            site.shows("/binary", bytes(range(256)) * 99): "find a product on this page",
            site.shows("/away", status=302, headers={"Location": show(other, offer())}): f"leads to {other.host}",
        }
        for url, reason in reasons.items():
            assert reason in text_of(client.get(paste(client, url)))
    for url, reason in {
        "ftp://a.example/7": "must start with https",
        "figeac": "not a web address",
        "": "Paste",
    }.items():
        assert reason in text_of(client.post("/alerts/add", {"url": url}))
    assert "too low or too high" in text_of(submit(client, paste(client, show(site, offer("0.01"))), bottles="6"))
    assert not (Merchant.objects.exists() or Wine.objects.exists())


@pytest.mark.slow
def test_malformed_links_and_half_an_emoji_are_left_out(client, site):
    follow_page(client, show(site, offer(url="http://["), name=f"{NAME} \ud83c", image="http://[bad/1.jpg"))
    assert (Wine.objects.get().full_name, AnyOffer.objects.get().image_url) == (NAME, "")


@pytest.mark.expensive
def test_a_page_that_nobody_watches_is_left_alone_until_it_is_pasted_again(client, site, settings):
    url = show(site, offer())
    follow_page(client, url)
    Alert.objects.update(deleted_at=timezone.now())
    assert stop_unwatched_pages(now=timezone.now()) == 0, "the alert can be restored"
    settings.ALERT_UNDO = timedelta(0)
    run_job("deleted-alerts")
    next_day()
    assert (site.paths.count("/figeac"), FollowedBottle.objects.count()) == (1, 0)
    follow_page(client, url, target="120")
    show(site, offer("110"))
    assert "$110.00" in next_day()[0]


@pytest.mark.slow
def test_people_share_the_reading_of_a_page_whatever_its_tracking_parameters(client, site):
    url = show(site, offer())
    follow_page(client, f"{url}?utm_source=newsletter&fbclid=IwAR0")
    follow_page(signed_in("bob"), f"{url}?gclid=Cj0K#reviews")
    assert (PriceSource.objects.get().address, site.paths.count("/figeac"), in_stock()) == (url, 1, [154, 154])
    assert sources.read_address(site.url("/p?id=7&utm_medium=email&size=75")) == site.url("/p?id=7&size=75")


def test_a_merchant_that_sends_prices_gets_no_pages(client, site):
    Merchant.objects.filter(pk=cast.merchant().pk).update(website=site.url(""))
    create_key(merchant=cast.merchant(), note="", now=timezone.now())
    refused = client.post("/alerts/add", {"url": show(site, offer())})
    assert "We already get prices from Merchant X" in text_of(refused)


@pytest.mark.slow
def test_a_shop_can_be_followed_after_a_user_pasted_its_address(client, open_shop):
    shop = open_shop()
    assert "find a product on this page" in text_of(client.get(paste(client, shop.address)))
    assert follow(shop).kind == "shopify"


def test_an_address_in_the_search_box_leads_to_the_form():
    answer = Client().get("/wines", {"q": "https://shop.example/bottle?a=1"})
    assert answer["Location"] == "/alerts/add?url=https%3A%2F%2Fshop.example%2Fbottle%3Fa%3D1"
    assert "/sign-in?next=" in Client().get(answer["Location"])["Location"]


@pytest.mark.expensive
def test_the_page_of_a_shop_that_we_follow_is_known(client, open_shop):
    cast.wine()
    shop = open_shop(count=0)
    shop.bottles = [MONTROSE]
    follow(shop)
    url = shop.page_of(MONTROSE)
    for address in (
        f"{url}?variant=7",
        url.replace("/products", "/collections/red/products"),
        url.replace("http:", "https:"),
    ):
        assert client.get("/wines", {"q": address})["Location"] == "/wines/wn_4417"
    # Feeds for advertisements have such links.
    Listing.objects.filter(wine="wn_4417").update(url=f"{url}?variant=7&utm_source=google")
    for address in (url, f"{url}?utm_source=newsletter", f"{url}?variant=7"):
        assert client.get("/wines", {"q": address})["Location"] == "/wines/wn_4417"
    requests = len(shop.requests)
    assert "Ch. Montrose" in text_of(client.post("/alerts/add", {"url": url, "target": "120"}, follow=True))
    assert (Alert.objects.get().wine_id, len(shop.requests)) == ("wn_4417", requests)


@pytest.mark.slow
def test_a_page_that_is_being_read_is_followed_with_and_without_scripts(client, open_shop):
    shop = open_shop("pages")
    client.force_login(person("alice"))
    waiting = client.post("/alerts/add", {"url": shop.page_of(shop.bottles[0])}, follow=True).text
    assert 'id="progress"' in waiting
    assert "/static/progress.js" in waiting
    assert '<noscript><meta http-equiv="refresh" content="2"></noscript>' in waiting
