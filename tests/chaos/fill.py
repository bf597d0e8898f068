"""Creates the data of a chaos run: wines, merchants, users with alerts, and the tables of the tests' own subscriptions.
Needs Django. Run it once.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from decimal import Decimal

from django.core.management import call_command
from django.db import connection, transaction
from django.test import Client
from django.utils import timezone

from alerts.models import Alert
from pricing.feeds import credentials
from pricing.models import Merchant, Wine
from tests.chaos import bank
from tests.helpers import cast
from winecellar.accounts.models import User
from winecellar.purchases.models import Card, Seller, StockItem

WINES, MERCHANTS, PEOPLE, KEYS = 600, 4, 120, 96
SCARCE, PLENTY = 8, 16  # stock items: many buyers want the first ones, and there is enough of the others
PRICES = (("154.00", "USD"), ("19.99", "EUR"), ("12500", "JPY"))  # yen have no cents
SHIPPING = ("DE: 9.90 USD\nDE: 8.50 EUR\n*: 1200 JPY", "", "", "")  # of each merchant
LOWEST, HIGHEST = 100, 200  # dollars: no price changes by a factor of ten, which would hold it for review
TABLES = """
CREATE TABLE chaos_key (key text PRIMARY KEY, seq bigint NOT NULL DEFAULT 0) WITH (fillfactor = 50);
CREATE TABLE chaos_effect (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, event_id text NOT NULL,
    key text NOT NULL, seq bigint, message_id bigint, receive_count int NOT NULL);
INSERT INTO chaos_key (key) SELECT 'key-' || lpad(n::text, 3, '0') FROM generate_series(1, %s) n;
-- A purchase keeps only its latest email of each kind, and the checks need to know the earlier ones.
CREATE TABLE chaos_replaced_mail (LIKE purchases_purchasemail);
CREATE FUNCTION chaos_keep_mail() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
    AS 'BEGIN INSERT INTO chaos_replaced_mail SELECT OLD.*; RETURN NULL; END';
CREATE TRIGGER chaos_keep_mail AFTER DELETE ON purchases_purchasemail FOR EACH ROW EXECUTE FUNCTION chaos_keep_mail();
"""


@dataclass(frozen=True)
class SiteData:
    """What clients need: the merchants' feed keys, sessions by user id, and the stock: how many bottles there are by
    stock item, the scarce ones first.
    """

    keys: dict[str, str]
    sessions: dict[int, str]
    stock: dict[int, int] = field(default_factory=dict)


def fill_site(*, scarce: int = 0) -> SiteData:
    """`scarce`: bottles of each item that many buyers want."""
    call_command("migrate", verbosity=0)  # also creates the tests' own subscriptions
    with transaction.atomic():
        filled = _fill(scarce)
    connection.close()
    return filled


def _fill(scarce: int) -> SiteData:
    with connection.cursor() as cursor:
        cursor.execute(TABLES % KEYS)
    Wine.objects.bulk_create(
        Wine(id=wine_id(n), name=f"Wine {n}", producer="P", vintage=2016, colour="red", country="France")
        for n in range(WINES)
    )
    feed_keys = {}
    # One more merchant, whose requests are all aborted.
    for number in range(MERCHANTS + 1):
        merchant = Merchant.objects.create(id=f"mch_{number}", name=f"Merchant {number}")
        feed_keys[merchant.pk] = credentials.create_key(merchant=merchant, note="chaos", now=timezone.now())[1]
    people = [
        User.objects.create_user(f"p{n}@chaos.example", confirmed=True, name=f"P{n}", delivery_address=cast.ADDRESS)
        for n in range(PEOPLE)
    ]
    sessions = {}
    for number, person in enumerate(people):
        client = Client()
        client.force_login(person)
        sessions[person.pk] = client.cookies["winecellar-session"].value
        Alert.objects.bulk_create(
            Alert(user=person, wine_id=wine_id(5 * number + n), target=Decimal("100.80"), state=Alert.State.ARMED)
            for n in range(5)
        )
    return SiteData(feed_keys, sessions, _shop(people, scarce))


def _shop(people: Sequence[User], scarce: int) -> dict[int, int]:
    """Creates merchants with stock, and users with cards."""
    merchants = list(Merchant.objects.order_by("pk")[:MERCHANTS])
    Seller.objects.bulk_create(
        Seller(merchant=each, orders_to=f"orders@{each.pk}.example", shipping_rates=rates)
        for each, rates in zip(merchants, SHIPPING, strict=True)
    )
    for percent, merchant in zip((10, 0, 7), merchants, strict=False):  # the last one has no connected account
        Seller.objects.filter(merchant=merchant).update(stripe_account=f"acct_{percent}", commission_percent=percent)
    now = timezone.now()
    cards = [(person, *bank.customer(number)) for number, person in enumerate(people)]
    Card.objects.bulk_create(
        Card(user=person, customer_id=owner, method_id=card, label="Visa ending in 4242", changed_at=now)
        for person, owner, card in cards
    )
    items = []
    for number in range(SCARCE + PLENTY):
        price, currency = PRICES[number % len(PRICES)]
        items.append(
            StockItem(
                merchant=merchants[number % len(merchants)],
                wine_id=wine_id(number),
                on_hand=scarce if number < SCARCE else 100_000,
                price=price,
                currency=currency,
            )
        )
    return {item.pk: item.on_hand for item in StockItem.objects.bulk_create(items)}


def wine_id(number: int) -> str:
    return f"wn_{number % WINES:04}"
