"""A shop is not healthy if its list has no prices, or if most of its wines get no offer."""

from datetime import timedelta

import pytest
from django.db.models import F
from django.utils import timezone

from jobs.models import Incident
from pricing.following.sources import services
from pricing.freshness import missing_prices
from pricing.listings import services as listings_services
from pricing.models import Listing, Merchant, SitemapPage
from pricing.search import unread_index
from pricing.search.syntax import parse_search
from pricing.search.unread import find_unread
from pricing.shopper import Shopper
from tests.helpers.catalogues.importing import at, csv, prices, taken
from tests.helpers.sources.following import check, follow
from tests.helpers.sources.sitemap_shops import offer, product, urlset
from tests.helpers.sources.sitemap_visits import _without_child_processes  # noqa: F401

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
HEAD = "id,title,price,currency,availability"
NAMES = ("Alba", "Brisa", "Cumbre", "Duna", "Estepa")
UNCLEAR_SIZE = "“The size is unclear: 3000 ml or 4500 ml or 5000 ml”"


def wines(count, *, year=2019, size="", price="20.00", stock="in stock"):
    return [f"{name}{year},Bodega {name} Malbec {year} {size},{price},USD,{stock}" for name in NAMES[:count]]


def send(*rows, hours=0):
    merchant, _ = Merchant.objects.get_or_create(id="mch_a", name="Shop A")
    chosen = {"": {"price": "price"}}  # a price is for the case that its title names
    return taken(merchant, csv(*rows, head=HEAD), hours=hours, chosen_columns=chosen)


def alarms(now=None):
    return {each.subject: each.summary for each in missing_prices.find_missing_prices(now or at(2))}


def test_the_operator_gets_the_commonest_reasons_until_most_wines_have_an_offer():
    unread = [*wines(3, year=2018, size="Jeroboam"), *wines(1, year=2017, size="OWC")]
    file = send(*unread, *wines(3))
    assert alarms() == {
        "mch_a unread": "We could not read 4 of the 7 wines of Shop A. The commonest reasons: "
        f"{UNCLEAR_SIZE} (3), “The number of bottles in the case is missing” (1)."
    }
    assert f"/cataloguefile/{file.pk}/" in missing_prices.find_remedy("mch_a unread")[1]
    send(*unread, *wines(4), hours=1)
    assert alarms() == {}


def test_other_goods_and_what_we_leave_out_on_purpose_do_not_count():
    goods = ("Leche entera caja", "Yerba mate 1 kg", "Whisky escocés 70cl", "Mixed case of red wines 6 x 75cl")
    others = [f"{n},{title},5.00,USD,in stock" for n, title in enumerate(goods * 5)]
    sold_out = wines(3, year=2017, size="Jeroboam", stock="out of stock")
    send(*others, *sold_out, *wines(1), *wines(3, year=2018, size="Jeroboam"))
    assert "3 of the 4 wines" in alarms()["mch_a unread"]
    listings_services.set_aside(listing_id=Listing.objects.get(source_id="Alba2018").pk, now=at(1))
    assert alarms() == {}


@pytest.mark.parametrize(
    ("habit", "reason"), [({"size": "Jeroboam"}, UNCLEAR_SIZE), ({"stock": "dostępny"}, "The availability is unclear")]
)
def test_a_new_habit_counts_although_its_wines_were_matched_before(habit, reason):
    send(*wines(5))
    send(*wines(4, **habit), wines(5)[4], "soap,Jabón,3.00,USD,dostępny", hours=1)
    summary = alarms()["mch_a unread"]
    assert ("4 of the 5 wines" in summary, reason in summary, len(prices())) == (True, True, 1)
    send(*wines(5), hours=2)
    assert alarms() == {}


def test_the_wines_that_we_do_read_still_reach_their_alerts():
    Incident.objects.create(alarm=missing_prices.NAME, subject="mch_a unread", since=at(0), last_true_at=at(0))
    assert missing_prices.find_open_alarms() == {}


@pytest.mark.parametrize("price", ["", "0.00", "#REF!", "ask us"])
def test_a_sent_list_without_any_price_is_refused(price):
    send(*wines(4))
    file = send(*wines(4, price=price), "x,Bodega Otra Malbec 2019,ask us,USD,", hours=1)
    assert (file.status, len(prices())) == ("refused", 4)
    assert "No row of the list has a price." in alarms()["mch_a lists"]


@pytest.mark.parametrize(
    ("rows", "left"),
    [
        (wines(5, price="", stock="out of stock"), 0),
        (wines(3, price=""), 2),
        ([*wines(4, price=""), wines(5)[4]], 1),
    ],
    ids=["all sold out", "only changes", "one price"],
)
def test_a_merchant_can_still_end_its_offers(rows, left):
    send(*wines(5))
    assert (send(*rows, hours=1).status, len(prices())) == ("done", left)


def test_a_followed_list_without_a_usable_price_is_a_failed_check(site):
    def serve(*rows):
        return site.shows("/feed.csv", csv(*rows, head=HEAD))

    source = follow(serve(*wines(2)))
    Merchant.objects.update(tax="included")  # as its preview would have asked
    failing = (
        (wines(2, price=""), "No row of the list has a price.", 2),
        (wines(2, price="0", stock="out of stock"), "No row of the list has a price.", 2),
        (wines(2, stock="dostępny"), "We could not read any row of the list. The availability is unclear.", 0),
    )
    for failures, (rows, error, offers) in enumerate(failing, start=1):
        serve(*rows)
        check(source)
        assert (source.failures, source.error.startswith(error), len(prices())) == (failures, True, offers)

    serve(*wines(2), *wines(3, year=2018, size="Jeroboam"))
    check(source)
    assert (source.failures, source.error) == (0, "")
    assert list(alarms(timezone.now())) == [f"{source.merchant_id} unread"]
    services.pause(source=source, now=timezone.now())
    assert alarms(timezone.now()) == {}


def test_pages_whose_prices_are_in_doubt_count(site):
    def serve(body=""):
        pages = [product(f"Bodega {name} Malbec 2019", offer("20.00"), body=body) for name in NAMES[:3]]
        return site.shows("/all.xml", urlset(*(site.shows(f"/p{n}", each) for n, each in enumerate(pages))))

    source = follow(serve())
    serve("<p>€14.00<p>€17.00")
    SitemapPage.objects.update(is_changed=True)
    check(source)
    [summary] = alarms(timezone.now()).values()
    assert ("3 of the 3 wines" in summary, "gives different prices" in summary) == (True, True)


@pytest.mark.parametrize(("days", "failures", "is_old"), [(5, 0, True), (0, 0, False), (0, 1, True)])
def test_an_unread_product_was_last_seen_when_its_page_answered(site, days, failures, is_old):
    page = site.shows("/p", product("Bodega Alba Malbec 2019 Rioja", offer("20.00")))
    follow(site.shows("/all.xml", urlset(page)))
    Listing.objects.update(wine=None, matched_by="", occurred_at=F("occurred_at") - timedelta(days=20))
    SitemapPage.objects.update(read_at=F("read_at") - timedelta(days=days), failures=failures)
    unread_index.update_next(Merchant.objects.get(), now=timezone.now())
    [shop] = find_unread(parse_search("alba"), Shopper(), now=timezone.now())
    assert shop.products[0].note.startswith("last seen") == is_old
