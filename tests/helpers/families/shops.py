"""Lets shops list wines by their titles, and reads the families, pages and emails that follow."""

from decimal import Decimal

from django.contrib.auth.models import Permission
from django.core import mail
from django.test import Client
from django.utils import timezone

from alerts.services import AlertRequest, create_alert
from jobs.testing import run_pending
from pricing.listings.recording import record_prices
from pricing.models import Listing, Merchant
from pricing.names.listed import ListedPrice, read_listing
from tests.helpers import cast
from tests.helpers.pages.html import Page


def shop(name):
    defaults = {"name": f"Shop {name}", "default_size_ml": 750, "currency": "USD"}
    return Merchant.objects.get_or_create(pk=f"mch_{name}", defaults=defaults)[0]


def sell(name, prices, **options):
    """Lets a shop list titles at their prices. A title may be followed by `| producer | category`."""
    listed = []
    for line, price in prices.items():
        title, producer, category = [*(part.strip() for part in line.split("|")), "", ""][:3]
        details = read_listing(title, producer=producer, category=category or "Wine")
        listed.append(ListedPrice(title, details, Decimal(price), "USD", timezone.now()))
    record_prices(merchant=shop(name), prices=listed, attributes={}, now=timezone.now(), **options)


def wine_of(title):
    return Listing.objects.filter(title=title).select_related("wine").latest("pk").wine


def families():
    """Returns the titles of the listings, by family."""
    by_family = {}
    for listing in Listing.objects.exclude(wine=None).select_related("wine").order_by("title"):
        by_family.setdefault(listing.wine.family_id, []).append(listing.title)
    return sorted(by_family.values())


def ask(target, title, **options):
    wanted = AlertRequest(target=Decimal(target), currency="USD", **options)
    return create_alert(user=cast.person(), wine=wine_of(title), alert_request=wanted, now=timezone.now())


def emails():
    """Lets the workers catch up, and returns the emails since the last call."""
    run_pending()
    sent, mail.outbox = mail.outbox, []
    return sent


def subjects():
    return [" ".join(email.subject.split()) for email in emails()]


def operator():
    user = cast.person("charlie")
    user.is_staff = True
    user.save()
    user.user_permissions.set(Permission.objects.filter(codename__in=["add_correction", "change_wine"]))
    return signed_in(cast.with_app(user))


def signed_in(user):
    client = Client()
    client.force_login(user)
    return client


def words(path, client=None):
    run_pending()
    response = (client or Client()).get(path)
    assert response.status_code == 200
    return " ".join(Page(response.text).words.split())
