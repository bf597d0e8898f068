"""Checks that emails about purchases show each value in its place, in both parts."""

from decimal import Decimal

import pytest

from tests.helpers.pages.html import Page, rows
from winecellar.purchases.emails import TRUE_IN, PurchaseEmail, compose
from winecellar.purchases.models import PurchaseMail

Kind = PurchaseMail.Kind


@pytest.mark.parametrize(
    ("kind", "to", "facts"),
    [
        (Kind.BOUGHT, "alice@winecellar.example", ["Visa ending in 4242", "W-1"]),
        (Kind.REFUNDED, "alice@winecellar.example", ["Visa ending in 4242", "W-1"]),
        (Kind.SOLD, "orders@merchant.example", ["alice@winecellar.example", "W-1"]),
        (Kind.SHIPPED, "alice@winecellar.example", ["1Z999", "W-1"]),
        (Kind.TRACKING, "alice@winecellar.example", ["1Z999", "W-1"]),
        (Kind.CANCELED, "orders@merchant.example", ["W-1"]),
    ],
)
def test_each_value_is_in_its_place(kind: Kind, to: str, facts: list[str]) -> None:
    mail = compose(
        PurchaseEmail(
            id=1,
            kind=kind.value,
            purchase_id=7,
            reference="W-1",
            state=next(iter(TRUE_IN[kind])),
            merchant_name="Merchant X",
            wine_name="Ch. Montrose 2016",
            quantity=2,
            unit_price=Decimal("154.00"),
            amount=Decimal("308.00"),
            currency="USD",
            card_label="Visa ending in 4242",
            buyer_email="alice@winecellar.example",
            merchant_email="orders@merchant.example",
            refunded=Decimal("308.00"),
            last_refund=Decimal("308.00"),
            tracking="1Z999" if kind in (Kind.SHIPPED, Kind.TRACKING) else "",
        )
    )
    assert mail is not None
    assert mail.to == [to]
    ((html, _),) = mail.alternatives
    assert [value for _, value in rows(str(html))] == facts
    assert "$308.00 2 bottles, $154.00 each" in Page(str(html)).words
    plain = " ".join(str(mail.body).split())
    amounts = ["$308.00"] if kind in (Kind.BOUGHT, Kind.SOLD, Kind.REFUNDED) else []
    places = [plain.find(fact) for fact in ("2 bottles of Ch. Montrose 2016", *amounts, *facts)]
    assert -1 not in places
    assert places == sorted(places)
    if kind in (Kind.BOUGHT, Kind.SOLD):
        assert "$154.00 per bottle, $308.00 in total" in plain
