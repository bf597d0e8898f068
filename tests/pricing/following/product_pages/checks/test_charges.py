"""A charge for delivery or a price per litre is never a sale. The pages are model-written."""

from unittest.mock import patch

import pytest

from alerts.models import Alert
from pricing.following.product_pages.unmarked import places
from pricing.models import AnyOffer, FollowedBottle, PastedPage
from tests.helpers.pasted.shown_prices import published
from tests.helpers.pasted.unmarked import LAPSED, confirmed, later, read, shop_page
from tests.helpers.pasted.user import follow_page, next_day, signed_in


@pytest.mark.parametrize(
    "body",
    [
        "<dl><dt>Price<dd>{}<dt>Delivery<dd>€6.95</dl>",
        "<dl><dt>Delivery<dd>€6.95<dt>Price<dd>{}</dl>",
        *("<p>{}<p>Livraison<p>7,90 €", "<p>{}<p>zzgl. Versand<p>7,90 €", "<p>{}<p>Unit price<p>€32.00"),
        *("<p>{} (1 l = 32,00 €)", "<p>{}<p>Literpris €32", "<p>{}<p>Literprijs:<p>€32", "<p>{}<p>€32<p>per litre"),
        *("<p>{} + €6.90", "<p>{}<p>+ 6,90 €", "<p>{} zzgl. €6.90", "<p>{}<p>Promo −€8"),
    ],
)
def test_the_price_beside_a_charge_is_proposed_and_followed(body):
    usual, sale = body.format("€48.00"), body.format("<s>€48.00</s> €39.00")
    assert read(shop_page(usual)).variants[0].price == 48
    assert later(confirmed("<p>€48.00", 48), shop_page(usual)) == 48
    assert later(confirmed(usual, 48), shop_page(sale)) == 39


@pytest.mark.parametrize("between", [" ", " - ", "<p>", "<p>Free delivery<p>", "<p>Sonderpreis<p>"])
def test_a_bare_lower_amount_is_a_sale_however_deep(between):
    assert later(confirmed("<p>€48.00", 48), shop_page(f"<p>€48.00{between}€13.00")) == 13


@pytest.mark.parametrize("before", ["<p>€48.00", "<p><s>€60.00</s> €48.00"])
@pytest.mark.parametrize("rest", ["", "<p><s>€48.00</s>"])
def test_a_charge_does_not_replace_a_price_that_has_gone(before, rest):
    assert later(confirmed(before, 48), shop_page(f"{rest}<p>Delivery<p>€15.00")) == LAPSED


def test_a_price_that_looks_like_a_charge_can_be_chosen():
    assert later(confirmed("<p>Delivery<p>€48.00", 48), shop_page("<p>Delivery<p>€39.00")) == 39


def test_a_charge_does_not_replace_the_markups_price():
    assert published("<p>1 l = 26,67 €") == ["40"]
    assert published("<p><s>€40.00</s><p>Delivery<p>€25.00") == []


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(("between", "choice"), [("", "$40.00"), ("<p>In stock", "$120.00")])
def test_a_bottle_from_a_reading_that_knew_no_charges_follows_its_true_price(site, between, choice):
    def shows(price):
        return site.shows("/figeac", shop_page(f"<p>USD {price}{between}<p>Delivery<p>USD 40").encode())

    with patch.object(places, "is_charge", return_value=False):
        follow_page(signed_in(), shows(120), target="100", choice=choice)
        next_day()
    followed, source = FollowedBottle.objects.get(), PastedPage.objects.get()
    del followed.pin["reading"]["is_as_marked_up"], source.product["is_as_marked_up"]
    followed.save()
    source.etag = '"same"'
    source.save()

    assert next_day() == []
    assert not any("If-None-Match" in headers for _, headers in site.requests)
    assert AnyOffer.objects.get(withdrawn_at=None).price_usd == 120
    shows(90)
    emails = next_day()
    assert AnyOffer.objects.get(withdrawn_at=None).price_usd == 90
    if choice == "$40.00":  # the charge has just been emailed, so the next email waits
        assert Alert.live.get().recheck_at
    else:
        assert ["$90.00" in email for email in emails] == [True]
