"""A status such as OpenCart's, and a count of zero such as Zen Cart's. The pages are model-written."""

import pytest
from django.core import mail

from pricing.models import AnyOffer
from tests.helpers.pasted.markup import page
from tests.helpers.pasted.shown_prices import published
from tests.helpers.pasted.unmarked import CART, read
from tests.helpers.pasted.user import follow_page, next_day, signed_in


def with_status(status, price="40.00"):
    return f"<ul><li>Product Code: F15<li>{status}</ul><h2>€{price}</h2>{CART}"


@pytest.mark.parametrize(
    "body",
    [
        with_status("Availability: Out Of Stock"),
        with_status("<b>Verfügbarkeit:</b> Nicht auf Lager"),
        with_status("Disponibilité : En rupture de stock"),
        with_status("Disponibilità: Esaurito"),
        "<p>0 Units in Stock<h2>€40.00</h2><p>Sold Out",
        "<p>In stock: 0<h2>€40.00</h2><p>Sold Out",
    ],
)
def test_a_page_with_such_a_status_is_sold_out(body):
    assert published(body) == []
    assert [variant.in_stock for variant in read(page(body=body)).variants] == [False]


@pytest.mark.parametrize(
    "body",
    [
        with_status("Availability: In Stock"),
        with_status("Availability: 2-3 Days"),
        with_status("Availability: Almost sold out"),
        with_status("Availability: Out of stock in store"),
        with_status("Availability: Gift wrap sold out"),
        with_status("Gift wrap: Sold out"),
        # A style sheet hides one of the two.
        with_status("Availability: <span>Out of stock</span> <span>In stock</span>"),
        with_status("Availability: Out of stock<li>Availability: 12"),
        with_status("Availability: Out of stock<li>12 in stock"),
        "<p>10 Units in Stock<h2>€40.00</h2><p>Sold Out",
        "<p>In stock: 20<h2>€40.00</h2><p>Sold Out",
        f"<p>0 Units in Stock<h2>€40.00</h2>{CART}",  # the shop takes orders all the same
        f'<p>€40.00</p>{CART}<div class="related"><p>Availability: Out of stock</div>',
    ],
)
def test_a_page_that_sells_the_bottle_stays_in_stock(body):
    assert published(body) == ["40"]
    assert [variant.in_stock for variant in read(page(body=body)).variants] == [True]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_cut_is_emailed_only_when_the_wine_is_back(site):
    def shows(status, price):
        return site.shows("/figeac", page(body=with_status(f"Availability: {status}", price)).encode())

    follow_page(signed_in(), shows("In Stock", "40.00"), choice="40.00")
    mail.outbox.clear()
    shows("Out Of Stock", "30.00")
    assert next_day() == []
    assert not AnyOffer.objects.filter(withdrawn_at=None).exists()
    shows("In Stock", "30.00")
    [email] = next_day()
    assert "€30.00" in email
