"""What was stored while instalments counted as bottles is corrected at the next check, without an email."""

import re
from contextlib import contextmanager
from unittest.mock import patch

import pytest

from alerts.models import Alert
from pricing.following.product_pages.reader import extract_product
from pricing.following.product_pages.visible import amounts
from pricing.following.product_pages.wording import counts
from pricing.following.shops.sitemap import products, visits
from pricing.models import AnyOffer, Arrival, FollowedBottle, PriceHistory
from tests.helpers.pasted.checks import forget_notices
from tests.helpers.pasted.markup import offer, page, product, show
from tests.helpers.pasted.unmarked import CART
from tests.helpers.pasted.user import follow_page, next_day, signed_in
from tests.helpers.sources.following import check, follow
from tests.helpers.sources.sitemap_shops import urlset

pytestmark = pytest.mark.django_db(transaction=True)
IN_LINE, BELOW = "<p>USD {} em até 6x sem juros", "<p>USD {}<p>6x sem juros"


@contextmanager
def taking_instalments_for_bottles():
    with (
        patch.object(counts, "_PHRASE", re.compile("(?!)")),
        patch.object(amounts, "is_instalment", return_value=False),
        patch.object(products, "NEVER_CLEAR", None),
    ):
        yield


@pytest.mark.slow
@pytest.mark.cases(1)
@pytest.mark.parametrize(
    ("body", "has_markup", "target"), [(IN_LINE, True, ""), (BELOW, True, "130"), (IN_LINE, False, "100")]
)
def test_a_pasted_case_becomes_a_bottle_whose_drop_is_heard(site, body, has_markup, target):
    def shows(price):
        markup = [product(offer(price))] if has_markup else []
        return site.shows("/figeac", page(*markup, body=body.format(price) + CART).encode())

    with taking_instalments_for_bottles():
        follow_page(signed_in(), shows("120"), target=target, choice="" if has_markup else "$120.00")
        next_day()
    assert (AnyOffer.objects.get().terms, AnyOffer.objects.get().price_usd) == ("case_6", 20)
    forget_notices()

    assert next_day() == []
    wine = Alert.live.get().wine
    assert wine == FollowedBottle.objects.get().private_wine
    assert list(AnyOffer.objects.filter(withdrawn_at=None).values_list("wine", "terms")) == [(wine.pk, "")]
    assert list(PriceHistory.objects.filter(wine=wine).values_list("price_usd", flat=True)) == [120]

    shows("90")
    [email] = next_day()
    assert "$90.00" in email


@pytest.mark.expensive
def test_a_price_that_has_changed_since_it_was_confirmed_is_found_too(site):
    def shows(price):
        body = f"<p>USD {price}<p>ou 6x de USD {price // 6}{CART}"
        return site.shows("/figeac", page(body=body).encode())

    with taking_instalments_for_bottles():
        follow_page(signed_in(), shows(120), target="100", choice="$120.00")
    forget_notices()
    shows(90)
    [email] = next_day()
    assert "$90.00" in email


@pytest.mark.expensive
def test_a_real_case_that_can_be_paid_in_as_many_instalments_stays(site):
    with taking_instalments_for_bottles():
        follow_page(signed_in(), show(site, offer("120"), body="<p>USD 120 (6 x 75cl), 6x sem juros"))
    forget_notices()
    assert next_day() == []
    assert (AnyOffer.objects.get().terms, AnyOffer.objects.get().withdrawn_at) == ("case_6", None)


@pytest.mark.expensive
def test_a_followed_shops_wine_whose_price_we_can_read_only_now_is_no_arrival(site, monkeypatch):
    def sell(name, body=""):
        return show(site, offer("120"), path=f"/{name}", name=f"Hollin {name} 2020", body=body)

    monkeypatch.setattr(visits, "read_product", extract_product)
    pages = [
        sell("Syrah"),
        sell("Merlot", IN_LINE.format(120)),
        sell("Malbec", "<p><s>USD 150</s>" + IN_LINE.format(120)),
    ]
    site.shows("/sitemap.xml", urlset(*pages))
    with taking_instalments_for_bottles():
        source = follow(site.shows("/", page(heading="Home").encode()))
    assert AnyOffer.objects.count() == 1

    site.shows("/sitemap.xml", urlset(*pages, sell("Gamay")))
    check(source)
    assert sorted(AnyOffer.objects.values_list("wine__name", flat=True)) == [
        f"Hollin {grape}" for grape in ("Gamay", "Malbec", "Merlot", "Syrah")
    ]
    assert [arrival.wine.name for arrival in Arrival.objects.all()] == ["Hollin Gamay"]
