"""An operator follows a shop on the site, or with `manage.py follow_shop`."""

from datetime import timedelta
from io import StringIO
from typing import Any

import pytest
from django.contrib.admin.models import LogEntry
from django.core.management import CommandError, call_command
from django.db import connection
from django.test import Client
from django.test.utils import CaptureQueriesContext
from django.urls import reverse
from django.utils import timezone

from jobs.lib.database import fetch_tuples
from jobs.worker.process.draining import drain
from pricing.feeds.credentials import create_key
from pricing.following.sources.checks import check_source
from pricing.following.sources.scheduled_jobs import CLAIM_DUE
from pricing.freshness.missing_prices import find_missing_prices
from pricing.models import AnyOffer, ExchangeRate, Merchant, PriceSource
from tests.helpers import cast
from tests.helpers.catalogues.importing import prices, shelf
from tests.helpers.catalogues.uploading import press, reload
from tests.helpers.pages.html import Page
from tests.helpers.pictures.shop import Shop
from tests.helpers.pricing.admin import staff
from tests.helpers.sources.following import SUBSCRIPTIONS, answer_and_publish, check, follow, open_preview, preview
from tests.helpers.sources.servers import OpenShop, cuvees
from winecellar.demo.stubs.shops import ShopBottle

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.mark.expensive
def test_an_operator_enters_an_address_and_follows_the_shop(client: Client, open_shop: OpenShop) -> None:
    shelf(2)
    shop = open_shop(currency="EUR")
    staff(client, "add_pricesource", "change_pricesource", "view_pricesource")
    page = client.post(reverse("shop-add"), {"address": shop.address}, follow=True)
    assert 'id="progress"' in page.content.decode()
    drain(SUBSCRIPTIONS)
    page = reload(page)
    assert "3 rows in the list 3 offers: 2 for wines in your catalogue, 1 for new wines" in Page(page.text).words
    assert "€20.00" in page.text
    assert "Enter the merchant’s name." in press(page, "Show offers", act="publish", name="", tax="included").text
    assert PriceSource.objects.get().followed_at is None
    url = answer_and_publish(page, name="The Corner", currency="USD").request["PATH_INFO"]
    drain(SUBSCRIPTIONS)
    assert list(prices().values()) == ["20.00"] * 3
    assert Merchant.objects.get().name == "The Corner"
    assert "all its offers become unconfirmed" in client.get(url).text
    client.post(url, {"act": "remove"})
    drain(SUBSCRIPTIONS)
    assert prices() == {}
    assert url not in client.get("/shops").text and url in client.get("/shops?removed").text
    press(client.get(url), "Follow again")
    drain(SUBSCRIPTIONS)
    assert list(prices().values()) == ["20.00"] * 3


@pytest.mark.expensive
@pytest.mark.parametrize(("count", "text"), [(1, "1 wine of"), (2, "2 wines of")])
def test_a_screen_reader_hears_how_many_wines_a_shop_has(
    client: Client, open_shop: OpenShop, count: int, text: str
) -> None:
    follow(open_shop(count=count))
    staff(client, "view_pricesource")
    assert text in Page(client.get("/shops").text).words


@pytest.mark.slow
def test_a_preview_says_which_price_is_that_of_a_case(client: Client, open_shop: OpenShop) -> None:
    shop = open_shop(count=1)
    shop.bottles.append(ShopBottle("Cuvée 2 2019 6x75cl", "90.00", "Domaine Essai"))
    staff(client, "add_pricesource", "change_pricesource", "view_pricesource")
    shown = Page(open_preview(client, shop.address).text).words
    assert "6 × 75 cl $90.00" in " ".join(shown.split())
    assert shown.count("×") == 1


@pytest.mark.slow
def test_a_shop_that_is_followed_again_is_called_by_its_name(client: Client, open_shop: OpenShop) -> None:
    source = follow(open_shop(count=1))
    Merchant.objects.update(name="The Corner")
    staff(client, "add_pricesource", "change_pricesource", "view_pricesource")
    url = reverse("list-merchant", args=[source.merchant_id])
    press(client.get(url), "Remove merchant")
    page = press(client.get(url), "Follow again")
    assert [str(each) for each in page.context["messages"]] == ["The Corner is active again."]


@pytest.mark.slow
def test_a_preview_can_be_cancelled(client: Client, open_shop: OpenShop) -> None:
    staff(client, "add_pricesource", "change_pricesource", "view_pricesource")
    press(open_preview(client, open_shop().address), "Discard preview")
    assert not PriceSource.objects.exists()
    assert not Merchant.objects.exists()


@pytest.mark.slow
def test_the_currency_is_that_of_the_prices(client: Client, open_shop: OpenShop) -> None:
    staff(client, "add_pricesource", "change_pricesource", "view_pricesource")
    shop = open_shop("woocommerce", currency="EUR")
    page = open_preview(client, shop.address)
    assert "€20.00" in page.text
    answer_and_publish(page)
    assert Merchant.objects.get().currency == "EUR"


def test_an_invalid_address_has_its_error_beside_the_field(client: Client, db: None) -> None:
    staff(client, "add_pricesource", "view_pricesource")
    page = client.post(reverse("shop-add"), {"address": "ftp://shop.example"})
    assert "The address must start with https://." in page.content.decode()


@pytest.mark.slow
def test_a_preview_counts_wines_before_their_currency_is_known(client: Client, open_shop: OpenShop) -> None:
    shelf(1)
    staff(client, "add_pricesource", "change_pricesource", "view_pricesource")
    shop = open_shop(count=2, currency="")
    shop.bottles.append(ShopBottle("Krug Grande Cuvée Magnum NV", "450.00", "Krug", category="Champagne"))
    text = Page(open_preview(client, shop.address).text).words
    for expected in (
        "3 offers: 1 for wines in your catalogue, 2 for new wines",
        "Which currency are the prices in?",
        "Krug Grande Cuvée Magnum NV, 1.5 l 450.00",
        "Cuvée 1 2019 20.00",
    ):
        assert expected in text


def test_the_list_shows_problems_and_the_pages_of_users_are_apart(client: Client, db: None) -> None:
    PriceSource.objects.create(address="https://shop.example", error="The page was not found (HTTP 404).")
    for name in ("krug", "salon"):
        PriceSource.objects.create(address=f"https://shop.example/{name}", kind="page", followed_at=timezone.now())
    staff(client, "view_pricesource")
    shops = client.get("/shops").text
    assert "Can’t be followed" in shops and "The page was not found (HTTP 404)." in shops
    assert "https://shop.example/krug" not in shops
    pages = client.get("/shops/pages?address=krug").text
    assert "https://shop.example/krug" in pages and "salon" not in pages


@pytest.mark.expensive
def test_a_shop_that_cannot_be_followed_says_why_and_can_be_tried_again(client: Client, open_shop: OpenShop) -> None:
    staff(client, "add_pricesource", "change_pricesource")
    shop = open_shop("pages", count=0)
    url = client.post("/shops/add", {"address": shop.address}).url
    assert "No worker is running" in client.get(url).text
    drain(SUBSCRIPTIONS)
    assert "There is no price list here." in client.get(url).text
    assert "Looking for the prices" in client.post(url, {"act": "check"}, follow=True).text
    shop.system, shop.bottles = "shopify", cuvees(3)
    drain(SUBSCRIPTIONS)
    assert "3 offers" in Page(client.get(url, follow=True).text).words


@pytest.mark.slow
def test_a_paused_shop_keeps_its_prices_and_is_not_read_until_it_is_resumed(
    client: Client, open_shop: OpenShop
) -> None:
    shop = open_shop(count=1)
    source = follow(shop.address)
    url = f"/shops/merchants/{source.merchant_id}"
    staff(client, "change_pricesource")
    assert "may be out of date" in client.post(url, {"act": "pause"}, follow=True).text
    shop.change(shop.bottles[0].title, price="18.00")
    shop.requests.clear()
    PriceSource.objects.update(due_at=timezone.now() - timedelta(days=1))
    assert fetch_tuples(CLAIM_DUE, {"give_up_after": timedelta(0), "limit": 1}) == []
    check_source(source.pk)  # one that was queued before
    assert (shop.paths, list(prices().values())) == ([], ["20.00"])
    assert not list(find_missing_prices(timezone.now() + timedelta(days=9)))
    client.post(url, {"act": "resume"})
    drain(SUBSCRIPTIONS)
    assert list(prices().values()) == ["18.00"]
    press(client.get(url), "Check now")
    client.post(url, {"act": "pause"})
    client.post(url, {"act": "remove"})
    drain(SUBSCRIPTIONS)
    assert prices() == {}
    assert list(LogEntry.objects.order_by("pk").values_list("change_message", flat=True)) == [
        *("Paused.", "Resumed.", "Requested a check.", "Paused.", "Removed.")
    ]


@pytest.mark.expensive
def test_the_list_has_wines_and_checks_in_the_same_queries_for_any_number(client: Client, open_shop: OpenShop) -> None:
    staff(client, "view_pricesource")
    source = follow(open_shop(count=2).address)
    early = timezone.now() + timedelta(hours=1)
    PriceSource.objects.update(early_at=early)
    client.get("/shops")
    with CaptureQueriesContext(connection) as one:
        (row,) = [each.shop for each in client.get("/shops").context["merchants"]]
    assert (row.wines, row.next_check) == (2, PriceSource.objects.get().due_at)
    cast.alert(wine=AnyOffer.objects.first().wine)
    follow(open_shop("woocommerce").address)
    with CaptureQueriesContext(connection) as two:
        rows = {row.source: row.shop for row in client.get("/shops").context["merchants"]}
    assert (len(rows), rows[source].next_check, len(two)) == (2, early, len(one))


def test_the_link_to_a_shop_in_an_alarm_email_that_was_sent_leads_to_its_page(client: Client) -> None:
    assert client.get("/admin/pricing/pricesource/7/change/").url == "/shops/7"


@pytest.mark.expensive
def test_both_pages_of_a_shop_lead_to_its_held_prices(client: Client, open_shop: OpenShop) -> None:
    staff(client, "view_pricesource", "view_heldprice")
    shop = open_shop(count=2)
    source = follow(shop.address)
    other = follow(open_shop("woocommerce").address)
    shop.change("Cuvée 1 2019", price="0.12")
    check(source)
    for path in ("/shops", reverse("followed-shop", args=[source.pk])):
        page = Page(client.get(path, follow=True).text)
        warning = "1 price looks wrong, so its offer is unconfirmed. Review held prices"
        assert page.words.count(warning) == 1
        (link,) = [link["href"] for link in page.all("a") if "heldprice" in link["href"]]
        assert client.get(link).context["cl"].result_count == 1
    assert "looks wrong" not in client.get(reverse("followed-shop", args=[other.pk]), follow=True).text


@pytest.mark.slow
def test_the_list_mentions_merchants_only_if_one_can_send_prices(client: Client) -> None:
    staff(client, "view_pricesource", "view_merchant")
    merchant = cast.merchant()
    assert "Merchants" not in client.get("/shops").text
    create_key(merchant=merchant, note="", now=timezone.now())
    assert "Merchants" in client.get("/shops").text


@pytest.mark.slow
def test_users_and_other_staff_see_no_shops(client: Client) -> None:
    source = PriceSource.objects.create(address="https://shop.example")
    pages = [
        "/shops",
        "/shops/add",
        f"/shops/{source.pk}",
        f"/shops/{source.pk}/wines",
        "/shops/requested",
        "/shops/pages",
    ]
    client.force_login(cast.person())
    assert {client.get(page, follow=True).status_code for page in pages} == {403}
    assert "/shops" not in client.get("/").text
    staff(client, "view_wine")
    assert {client.get(page).status_code for page in pages} == {403}


@pytest.mark.slow
def test_staff_who_may_only_look_change_nothing(client: Client, open_shop: OpenShop) -> None:
    staff(client, "view_pricesource")
    for source in (preview(open_shop()), follow(open_shop())):
        url = reverse("followed-shop", args=[source.pk])
        page = client.get(url, follow=True)
        assert page.status_code == 200
        assert 'name="act"' not in page.text
        for act in ("publish", "discard", "check", "pause", "remove", "details"):
            assert {client.post(each, {"act": act}).status_code for each in (url, page.request["PATH_INFO"])} == {403}


def command(*arguments: str) -> str:
    out = StringIO()
    call_command("follow_shop", *arguments, stdout=out, stderr=StringIO())
    return out.getvalue()


@pytest.mark.slow
def test_the_command_shows_a_preview_and_imports_the_prices(open_shop: OpenShop) -> None:
    shelf(2)
    text = command(open_shop().address, "--yes")
    assert "3 rows in the list" in text
    assert "2 for wines in your catalogue" in text
    assert "You now follow this shop." in text
    assert list(prices().values()) == ["20.00"] * 3


def test_the_command_follows_exchange_rates(open_shop: OpenShop, settings: Any) -> None:
    bank = Shop()
    settings.ALLOWED_PRIVATE_SERVERS = [bank.host]
    url = bank.shows("/eurofxref.csv", f"Date,USD,\n{timezone.now().date()},1.1000,\n".encode())
    assert "You now follow these exchange rates." in command(url, "--yes")
    bank.close()
    ExchangeRate.objects.all().delete()


def test_the_command_leaves_nothing_behind_if_there_is_no_list(open_shop: OpenShop) -> None:
    with pytest.raises(CommandError, match="no price list"):
        command(open_shop("pages", count=0).address, "--yes")
    with pytest.raises(CommandError, match="Add --yes"):
        command(open_shop().address)
    with pytest.raises(CommandError, match="three capital letters"):
        command("https://shop.example", "--currency", "euro")
    assert not PriceSource.objects.exists()


@pytest.mark.slow
def test_a_preview_does_not_take_the_shop_for_the_producer(open_shop: OpenShop) -> None:
    shop = open_shop(count=1)
    shop.bottles.append(ShopBottle("Château Meyney 2019", "39.00"))
    examples = preview(shop).file.preview["found"]["counts"]["examples"]
    assert [example["name"] for example in examples] == ["Domaine Essai Cuvée 1 2019", "Château Meyney 2019"]
