"""An offer without a link leads to an order: by a prepared email, or else by the merchant's website or phone."""

import re
from datetime import timedelta
from html import unescape
from urllib.parse import parse_qs, urlsplit

import pytest
from django.core import mail
from django.test import Client
from django.utils import timezone

from alerts.models import Notification
from jobs.testing import run_pending
from pricing.enquiries import load_enquiries
from pricing.models import AnyOffer, Merchant, Wine
from pricing.offers.enquiry import Enquiry
from pricing.regions.dates import format_date
from tests.helpers import cast
from tests.helpers.alerts.digests import DAY, SLOT, make, parts
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.pricing.admin import staff

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
HEAD = "sku,title,price,currency,link"
BAROLO, CHABLIS = "Vajra Barolo Albe 2019", "Raveneau Chablis Butteaux 2020"
CONTACT = {"order_email": "orders@essai.example", "phone": "+44 (0)20 7946 0000", "website": "https://essai.example"}


def send(*rows, head=HEAD, days_ago=0, **contact):
    defaults = {"name": "Cave Essai", "default_size_ml": 750, "email": "warnings@essai.example", **contact}
    merchant, _ = Merchant.objects.get_or_create(pk="mch_1", defaults=defaults)
    hours = (timezone.now() - days_ago * DAY - cast.NOW) / timedelta(hours=1)
    file = taken(merchant, csv(*rows, head=head), hours=hours)
    run_pending()
    return file


def drop(*titles, link="", **contact):
    """Lowers the price of these watched wines, and returns the email."""
    send(*(f"A{n},{title},60,USD,{link}" for n, title in enumerate(titles)), days_ago=1, **contact)
    for wine in Wine.objects.all():
        cast.alert("55", wine=wine)
    mail.outbox = []
    send(*(f"A{n},{title},50,USD,{link}" for n, title in enumerate(titles)))
    [email] = mail.outbox
    return parts(email)


def send_mondays_email():
    Notification.objects.update(created_at=SLOT - DAY)
    mail.outbox = []
    make()
    run_pending()
    [email] = mail.outbox
    return parts(email)


def open_page():
    return Client().get(f"/wines/{Wine.objects.earliest('name').pk}").text


def read_prepared(text):
    """Returns the fields of each prepared email that a text links."""
    return [parse_qs(urlsplit(unescape(url)).query) for url in re.findall(r'mailto:orders@[^\s"]+', text)]


def load_enquiry():
    [enquiry] = load_enquiries(AnyOffer.objects.values_list("wine", flat=True)).values()
    return enquiry


def test_the_emails_and_the_page_have_the_prepared_email():
    for text in (*drop(BAROLO, **CONTACT), open_page(), *send_mondays_email()):
        assert "Ask the merchant" in text
        assert "+44 (0)20 7946 0000" in text
        assert "warnings@" not in text
        fields = read_prepared(text)[0]
        assert fields["subject"] == [f"Enquiry: {BAROLO}"]
        assert f"price list of {format_date(timezone.now())}:" in fields["body"][0]
        assert f"{BAROLO}\r\n2019, 750 ml\r\nProduct code: A0\r\n$50.00 per bottle" in fields["body"][0]


def test_an_email_of_several_wines_has_one_for_each():
    for text in drop(BAROLO, CHABLIS, order_email=CONTACT["order_email"]):
        assert {each["subject"][0] for each in read_prepared(text)} == {f"Enquiry: {BAROLO}", f"Enquiry: {CHABLIS}"}
        assert "/shop?at=" not in text


def test_an_offer_with_a_link_leads_to_the_shop():
    for text in (*drop(BAROLO, link="https://essai.example/1", **CONTACT), open_page(), *send_mondays_email()):
        assert "Go to " in text
        assert "mailto:orders" not in text


@pytest.mark.parametrize("known", [["website"], ["phone"], []])
def test_without_an_address_there_is_the_code_and_no_dead_link(known):
    contact = {name: CONTACT[name] for name in known}
    for text in (*drop(BAROLO, **contact), open_page(), *send_mondays_email()):
        assert "Product code" in text
        assert "Ask the merchant" not in text
        assert ("Go to " in text) is ("website" in known)
        assert ("7946 0000" in text) is ("phone" in known)


def test_it_quotes_the_row_that_sets_the_price_and_the_date_of_its_list():
    file = send(f"DEAR,{BAROLO},60,USD,", f"CHEAP,{BAROLO},50,USD,", days_ago=20)
    enquiry = load_enquiry()
    assert (enquiry.code, enquiry.listed_on) == ("CHEAP", format_date(file.as_of))


def test_it_quotes_no_row_for_a_price_that_was_sent_otherwise():
    send(f"A0,{BAROLO},60,USD,")
    AnyOffer.objects.update(price_usd=50, listed_at=None)
    enquiry = load_enquiry()
    assert (enquiry.code, enquiry.title) == ("", BAROLO)


def test_an_id_that_we_have_made_is_no_product_code():
    send(f"{BAROLO},60,USD", head="title,price,currency")
    assert load_enquiry().code == ""


def test_the_price_is_that_of_the_list():
    send(f"A0,{BAROLO} 6x75cl In Bond,1200,GBP,")
    assert load_enquiry().price == "£1,200.00 per case of 6, in bond"


def test_neither_a_title_nor_an_address_adds_a_header():
    title = "Côte 100% &bcc=a@b.example #1 + ?"
    send(f'A0,"{BAROLO}\r\nBcc: a@b.example",60,USD,')
    assert load_enquiry().title.isprintable()
    url = urlsplit(Enquiry(email="a?cc=b&c@essai.example", title=title).email_url)
    assert url.path == "a%3Fcc%3Db%26c@essai.example"
    assert "+" not in url.query
    assert parse_qs(url.query).keys() == {"subject", "body"}
    assert parse_qs(url.query)["subject"] == [f"Enquiry: {title}"]


@pytest.mark.parametrize(
    ("phone", "url"),
    [("+44 (0)20 7946 0000", "tel:+442079460000"), ("(0)20 7946", "tel:0207946"), ("020 7946 ext. 2", ""), ("", "")],
)
def test_only_a_number_can_be_dialled(phone, url):
    assert Enquiry(phone=phone).phone_url == url


def test_the_admin_takes_the_contact_details(client):
    staff(client, "add_merchant")
    client.post("/admin/pricing/merchant/add/", {"id": "mch_1", "name": "Cave Essai", **CONTACT})
    assert Merchant.objects.values(*CONTACT).get() == CONTACT
