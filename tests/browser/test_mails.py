"""The mails on a phone: whatever is in a name, an address or a reference, no mail is wider than its screen."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, date, datetime
from decimal import Decimal

import pytest
from django.core.mail import EmailMultiAlternatives
from playwright.sync_api import Browser

from alerts.deliver.digest import content as digest_content
from alerts.deliver.digest import handler as digest_handler
from alerts.deliver.email import compose
from alerts.models import Alert, Digest, Notification
from pricing.models import Wine
from winecellar.accounts import emails as accounts_emails
from winecellar.accounts.models import User
from winecellar.purchases import emails as purchases_emails
from winecellar.purchases.state_machine import PurchaseState

pytestmark = [pytest.mark.processes, pytest.mark.slow]

LONG = "Trockenbeerenausleserieslingscheurebe" * 3  # of more letters than a line has, and no place to break
RICH = Decimal("9999999.99")
LINES = "label => { const all = new Range(); all.selectNodeContents(label); return all.getClientRects().length }"
ALICE = User(pk=1, email=f"{'alice' * 10}@{'cellar' * 8}.example", name=LONG)


def html_of(mail: EmailMultiAlternatives | None) -> str:
    assert mail is not None
    ((html, kind),) = ((str(part[0]), part[1]) for part in mail.alternatives)
    assert kind == "text/html"
    return html


def alert() -> str:
    wine = Wine(pk="wn_1", name=LONG, producer=LONG, region=LONG, country="DE", vintage=2016)
    created_at = datetime(2026, 3, 1, tzinfo=UTC)
    price_alert = Alert(pk=1, user=ALICE, wine=wine, target=RICH, currency="USD", name=LONG, created_at=created_at)
    notification = Notification(
        pk=1,
        alert=price_alert,
        event_id="evt_1",
        currency="USD",
        old_price=RICH * 2,
        new_price=RICH - 1,
        target=RICH,
        reason="",
        merchant_name=LONG,
        occurred_at=datetime(2026, 3, 14, 9, 13, tzinfo=UTC),
    )
    return html_of(compose.compose(notification))


def digest() -> str:
    week = digest_content.Week(
        drops=[digest_content.DigestDrop("wn_1", LONG, RICH, RICH - 1, LONG)],
        drop_count=2,
        fired=[digest_content.SentAlert(1, LONG, "JPY", RICH, RICH, LONG)],
        fired_count=2,
        close=[digest_content.NearTarget(1, LONG, "EUR", RICH, RICH - 1)],
        cellar=digest_content.CellarChange("USD", RICH * 100, RICH),
    )
    return html_of(
        digest_handler.compose(Digest(pk=1, user=ALICE, monday=date(2026, 3, 16), facts=digest_content.to_json(week)))
    )


def purchase(kind: str, state: PurchaseState) -> str:
    email = purchases_emails.PurchaseEmail(
        id=1,
        kind=kind,
        purchase_id=1,
        reference="pur_06h2va5acm00gm3a33t4emjt9n",
        state=state.value,
        merchant_name=LONG,
        wine_name=LONG,
        quantity=12,
        unit_price=RICH,
        amount=RICH * 12,
        currency="USD",
        card_label=LONG,
        buyer_email=ALICE.email,
        merchant_email="orders@merchant.example",
        shipping=RICH,
        ship_to=f"{LONG}\n{LONG}",
        tracking=LONG,
        refunded=RICH * 12,
        last_refund=RICH * 11,
    )
    return html_of(purchases_emails.compose(email))


MAILS: dict[str, Callable[[], str]] = {
    "alert": alert,
    "digest": digest,
    "bought": lambda: purchase("bought", PurchaseState.COMPLETED),
    "sold": lambda: purchase("sold", PurchaseState.COMPLETED),
    "refunded": lambda: purchase("refunded", PurchaseState.REFUNDED),
    "shipped": lambda: purchase("shipped", PurchaseState.COMPLETED),
    "canceled": lambda: purchase("canceled", PurchaseState.REFUNDED),
    "confirm": lambda: purchase("confirm", PurchaseState.ASKING),
    "letter": lambda: (
        accounts_emails.compose("account/email/password_reset_key", {"password_reset_url": f"https://{LONG}"}).html
    ),
}


@pytest.mark.expensive
@pytest.mark.cases(3)
@pytest.mark.parametrize("name", MAILS)
def test_every_email_fits_a_phone(browser: Browser, name: str) -> None:
    page = browser.new_page(viewport={"width": 320, "height": 900})
    try:
        page.set_content(MAILS[name]())
        for scheme in ("light", "dark"):
            page.emulate_media(color_scheme=scheme)
            assert page.evaluate("document.documentElement.scrollWidth") == 320
            # What is said beside a value stays one piece, however long the value is.
            for label in page.locator("td.soft").all():
                assert label.evaluate(LINES) == 1
    finally:
        page.close()
