"""A followed shop gets its name from its page, and a WooCommerce shop its currency from its list."""

import pytest

from pricing.following.sources.site_name import read_site_name
from pricing.models import Merchant, PriceSource
from tests.helpers.sources.following import check, follow


@pytest.mark.parametrize(
    ("path", "head", "name"),
    [
        ("/", "<title>Cave d&#8217;Or</title>", "Cave d’Or"),
        ("/", "<title>\nSaint-Vincent &#8211; Fine wines</title>", "Saint-Vincent"),
        ("/de/", "<title>Startseite | Weinhaus Abt</title>", "Weinhaus Abt"),
        ("/", "<title>Buy wine online | Le Tonneau</title>", "Le Tonneau"),
        ("/reds/", "<title>Red wines - Weinhaus Abt</title>", "Weinhaus Abt"),
        ("/", '<title>Wines</title><meta content="Abt\'s" property="og:site_name">', "Abt's"),
        ("/reds/", "<title>Red wines</title>", "le-tonneau.example"),
        ("/", "<title>Home</title>", "le-tonneau.example"),
        ("/", "<body><svg><title>Cart</title></svg>", "le-tonneau.example"),
    ],
)
def test_a_shop_is_named_as_it_calls_itself(path, head, name):
    assert read_site_name(head, f"https://le-tonneau.example{path}") == name


@pytest.mark.expensive
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(("entered", "currency"), [("", "EUR"), ("CHF", "CHF")])
def test_a_shop_that_is_followed_already_gets_the_currency_unless_one_was_entered(open_shop, entered, currency):
    source = follow(open_shop("woocommerce", count=1, currency="EUR"))
    PriceSource.objects.update(stated={})
    Merchant.objects.update(currency=entered)
    assert (check(source).error, Merchant.objects.get().currency) == ("", currency)
