"""A product whose price we cannot read is not gone, in a followed shop or on a pasted page."""

import pytest
from django.core import mail
from django.utils import timezone

from alerts.models import Alert
from alerts.services import AlertRequest, create_alert
from pricing import labels
from pricing.following import unread_prices
from pricing.models import AnyOffer, PriceSource, SitemapPage, Wine
from tests.helpers import cast
from tests.helpers.corrections.clients import signed_in as signed_in_operator
from tests.helpers.pasted.markup import offer, page, product, show
from tests.helpers.pasted.sharing import trust
from tests.helpers.pasted.user import follow_page, signed_in, text_of, work
from tests.helpers.searches.shops import emails, watch
from tests.helpers.sources.following import check, follow, preview, quoted, run_schedule
from tests.helpers.sources.sitemap_shops import urlset
from tests.helpers.sources.sitemap_visits import _without_child_processes, go_forward, pages_read, sell, stock  # noqa: F401

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]

CONTRADICTED = page(product(offer()), body="<p>$140.00<p>$170.00")
RANGE = {"@type": "AggregateOffer", "lowPrice": 80, "highPrice": 150, "priceCurrency": "USD"}


class Bottle:
    """A bottle at $154 in a followed shop, or on a pasted page that is private or public."""

    def __init__(self, site, way, *offers, choice=""):
        self.site, self.url = site, show(site, *offers or [offer()])
        if way == "shop":
            follow(site.shows("/all.xml", urlset(self.url)))
        else:
            follow_page(signed_in(), self.url, target="1", choice=choice)
        if way == "public":
            trust()
            check(PriceSource.objects.get())
        work()
        self.offer = AnyOffer.objects.filter(wine__size_ml=750, wine__retired_at=None)
        self.wine = self.offer.get().wine
        assert self.wine.is_private == (way == "private")

    def watch(self, kind, target=None):
        wanted = AlertRequest(kind=kind, target=target)
        alert = create_alert(user=cast.person("alice"), wine=self.wine, alert_request=wanted, now=timezone.now())
        emails()
        return alert

    def shows(self, html="", **answer):
        """Returns the state of the offer, and the subjects of the emails."""
        mail.outbox.clear()
        self.site.shows("/figeac", html.encode(), **answer)
        check(PriceSource.objects.get())
        work()
        ended_at, lapsed_at = self.offer.values_list("withdrawn_at", "lapsed_at").get()
        state = "on sale" if ended_at is None else "lapsed" if ended_at == lapsed_at else "sold out"
        return [state, *(email.subject for email in emails())]

    def reasons(self):
        return [(each.url, each.reason) for each in unread_prices.of_wines([self.wine.pk], user_id=0)]


def at(price, **more):
    return page(product(offer(price, **more)))


@pytest.mark.cases(1)
@pytest.mark.parametrize("way", ["shop", "private", "public"])
def test_the_offer_lapses_and_returns_without_an_email_and_a_drop_after_it_is_emailed(site, way):
    bottle = Bottle(site, way)
    watch("figeac", currency="USD")
    bottle.watch(Alert.Kind.ANY)
    for html in (CONTRADICTED, at(""), page(body="<p>$154.00"), page(product(RANGE))):
        assert bottle.shows(html) == ["lapsed"]
        assert bottle.shows(at("154")) == ["on sale"]
    assert bottle.shows(page(product(RANGE))) == bottle.shows(CONTRADICTED) == ["lapsed"]
    assert bottle.reasons() == ([] if way == "private" else [(bottle.url, labels.PRICE_CONTRADICTED)])
    state, subject = bottle.shows(at("119"))
    assert (state, bottle.reasons()) == ("on sale", [])
    assert "$119.00" in subject
    assert "stock" not in subject


@pytest.mark.cases(1)
@pytest.mark.parametrize("way", ["shop", "private", "public"])
def test_a_bottle_still_sells_out_during_a_lapse_and_its_return_is_emailed(site, way):
    bottle = Bottle(site, way)
    assert bottle.shows(CONTRADICTED) == ["lapsed"]
    assert bottle.shows(page(product(offer("")), body="<p>Out of stock")) == ["sold out"]
    assert bottle.reasons() == []
    bottle.watch(Alert.Kind.BACK)
    assert bottle.shows(CONTRADICTED) == ["sold out"]
    assert "back in stock" in bottle.shows(at("154"))[1]
    assert bottle.shows(page(heading="Figeac")) == ["sold out"], "a category has taken its place"


@pytest.mark.cases(1)
@pytest.mark.parametrize("way", ["shop", "private"])
def test_one_size_lapses_alone(site, way):
    standard, magnum = offer(name="75cl"), offer("320", name="Magnum")
    bottle = Bottle(site, way, standard, magnum, choice="75cl")
    assert bottle.shows(page(product(standard, magnum), body="<p>75 cl $160.00<p>Magnum $320.00")) == ["lapsed"]
    assert bottle.shows(page(product(offer("", name="75cl"), magnum))) == ["lapsed"]
    assert list(quoted().values()) == (["320.00 USD"] if way == "shop" else [])
    assert bottle.shows(page(product(magnum))) == ["sold out"]


def test_the_offer_of_a_page_that_we_cannot_see_lapses(site):
    source = follow(stock(site, 3))
    site.shows("/w1", status=403)
    site.shows("/w2", status=404)
    check(source), check(source)
    assert [each.wine_id for each in AnyOffer.objects.exclude(lapsed_at=None)] == ["wn_1"]
    [unread] = unread_prices.of_wines(Wine.objects.values("pk"), user_id=0)
    assert "denied us access" in unread.reason


def test_a_product_that_is_first_met_in_doubt_is_read_for_its_alert_and_shown_to_operators(site):
    address = stock(site, 2)
    url = sell(site, 2, price="")
    source = follow(address)
    [unread] = unread_prices.of_wines(["wn_1", "wn_2"], user_id=0)
    assert (unread.wine_id, unread.url, unread.reason) == ("wn_2", url, labels.NO_PRICE)
    operator = signed_in_operator("charlie", "view_pricesource")
    answer = operator.get(f"/shops/{source.pk}", follow=True)
    assert f"Cuvée 2 2019 {labels.NO_PRICE}" in text_of(answer)
    assert f'href="{url}"' in answer.text

    cast.alert(wine=Wine.objects.get(pk="wn_2"))
    go_forward(hours=3)
    sell(site, 2, "17.00", sku="A2")
    assert pages_read(site, run_schedule) == ["/w2"]
    assert quoted()["wn_2"] == "17.00 EUR"


def test_a_shop_without_any_price_that_we_can_read_is_refused(site):
    assert "with a clear price" in preview(site.shows("/all.xml", urlset(show(site, offer(""))))).error


def test_pages_that_were_stored_as_no_product_without_a_reason_are_read_once_more(site):
    address = stock(site, 3)
    site.shows("/w2", b"<h1>Terms"), site.shows("/w3", b"<h1>Terms")
    source = follow(address)
    SitemapPage.objects.update(doubts=None)
    sell(site, 2)
    assert {"/w2", "/w3"} <= set(pages_read(site, lambda: check(source)))
    assert set(quoted()) == {"wn_1", "wn_2"}
    assert "/w3" not in pages_read(site, lambda: check(source))
