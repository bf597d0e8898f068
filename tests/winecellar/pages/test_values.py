"""Checks that each value is under its own heading. All values differ, so a wrong field in a template is noticed."""

import re
from datetime import UTC, date, datetime
from decimal import Decimal

import pytest
from django.test import Client

from alerts.deliver.digest.content import DigestDrop, NearTarget, SentAlert, Week, to_json
from alerts.models import Alert, Digest
from pricing.models import AnyOffer
from tests.helpers.cast import NOW, alert
from tests.helpers.pages.cellar import days_ago
from tests.helpers.pages.html import Page
from tests.helpers.pricing.observed import load_rates
from winecellar.accounts.models import User


def read(client: Client, path: str) -> Page:
    response = client.get(path)
    assert response.status_code == 200
    return Page(response.content.decode().replace("\u00a0", " "))


def at(time: datetime) -> str:
    """Returns the `datetime` attribute of the <time> on a page."""
    return f"{time.astimezone(UTC):%Y-%m-%dT%H:%M:%SZ}"


@pytest.mark.usefixtures("cellar")
def test_the_offers_and_prices_of_a_wine(stranger: Client) -> None:
    since, seen = (days_ago(3), days_ago(10)), (days_ago(0.5), days_ago(1.5))
    offers = AnyOffer.objects.all()
    offers.filter(merchant="mch_082").update(occurred_at=since[0], seen_at=seen[0], tax="excluded")
    offers.filter(merchant="mch_083").update(occurred_at=since[1], seen_at=seen[1], tax="included")
    offers.filter(merchant="mch_083").update(native_price="140.00", native_currency="EUR")
    load_rates(days_ago(0).date().isoformat(), USD="1.20")
    page = read(stranger, "/wines/wn_4417")
    assert page.table("Order")[:2] == [
        [f"Merchant X In stock · checked {at(seen[0])}", "$160.00 without sales tax", ""],
        [f"La Cave du Pont In stock · checked {at(seen[1])}", "≈ $168.00 €140.00 with tax", ""],
    ]
    assert [row[1:] for row in page.table("Since")][:4] == [
        ["Merchant X", "$160.00"],
        ["La Cave du Pont", "$168.00"],
        ["La Cave du Pont", "$149.00"],
        ["Merchant X", "$171.00"],
    ]
    assert [row[0][:10] for row in page.table("Since")][:4] == [at(days_ago(n))[:10] for n in (3, 10, 20, 30)]


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_the_prices_of_an_alert(as_alice: Client) -> None:
    one = alert("165.00", state="fired", price_when_created=Decimal("181.00"))
    Alert.objects.update(last_notified_price="162.00")
    page = read(as_alice, f"/alerts/{one.pk}")
    assert page.facts == {"Your price": "$165.00", "Best price now": "$160.00"}
    assert re.search(r"Your last alert was [\w ]+, at \$162\.00\.", page.words)
    assert "Your price $165.00 Now $160.00" in read(as_alice, "/alerts").words
    assert "$160.00 at Merchant X, your price $165.00" in read(as_alice, "/").words


@pytest.mark.django_db
def test_the_weekly_digest(alice: User, as_alice: Client) -> None:
    week = Week(
        drops=[DigestDrop("wn_1", "Bandol", Decimal("200.00"), Decimal("164.00"), "Merchant X")],
        fired=[SentAlert(1, "Talbot", "EUR", Decimal("54.00"), Decimal("60.00"), "Merchant Y")],
        close=[NearTarget(2, "Montrose", "GBP", Decimal("81.00"), Decimal("70.00"))],
    )
    digest = Digest.objects.create(user=alice, monday=date(2026, 3, 16), facts=to_json(week), created_at=NOW)
    fell, fired, close = (rows[1:] for rows in read(as_alice, f"/notifications/weeks/{digest.pk}").tables)
    assert fell == [["Bandol Merchant X", "$164.00 18% less, usually $200.00"]]
    assert fired == [["Talbot Merchant Y", "€54.00 your price €60.00"]]
    assert close == [["Montrose your price £70.00", "£81.00 16% above"]]
