"""Defines the demo's data: real wines, invented merchants and invented people. Imports no Django."""

import csv
from dataclasses import dataclass
from decimal import Decimal
from functools import cache
from pathlib import Path

from winecellar.demo.data.market import MarketListing

WINES_FILE = Path(__file__).with_name("wines.csv")
ALERTS_FILE = Path(__file__).with_name("alerts.csv")


@dataclass(frozen=True, slots=True)
class CatalogueMerchant:
    """A merchant of the demo.

    `price_level` is relative to the market price; `endings` are the cents that its prices end in.
    """

    letter: str  # in wines.csv, column sold_by
    id: str
    name: str
    website: str
    price_level: Decimal
    endings: tuple[int, ...]


@dataclass(frozen=True, slots=True)
class CatalogueWine:
    """A wine of the demo. `price_usd` is the approximate market price; `vintage` is None for non-vintage wines."""

    id: str
    name: str
    producer: str
    vintage: int | None
    size_ml: int
    colour: str
    country: str
    region: str
    price_usd: Decimal
    sold_by: tuple[str, ...]  # merchant ids


@dataclass(frozen=True, slots=True)
class DemoAlert:
    """An alert whose target price is `fraction` of the best price at load time. `merchant_id` None: any merchant."""

    wine_id: str
    fraction: Decimal
    merchant_id: str | None = None


@dataclass(frozen=True, slots=True)
class CataloguePerson:
    """A user. Without a password nobody can sign in as this person."""

    email: str
    name: str
    password: str | None = None
    is_operator: bool = False


MERCHANTS = (
    CatalogueMerchant("Q", "mch_082", "Quenby & Ostler", "https://quenby-ostler.example", Decimal("1.00"), (0, 50)),
    CatalogueMerchant("M", "mch_014", "Marrowby Cellars", "https://marrowby.example", Decimal("0.97"), (95,)),
    CatalogueMerchant("H", "mch_231", "Halcott Wine Rooms", "https://halcott.example", Decimal("1.09"), (0,)),
    CatalogueMerchant("F", "mch_305", "Ferrymead Vaults", "https://ferrymead.example", Decimal("1.03"), (0, 50)),
    CatalogueMerchant("L", "mch_467", "Lantern Street Wines", "https://lantern-street.example", Decimal("0.99"), (99,)),
)

# These passwords are public: load.py refuses to create the users in production.
COLLECTOR = CataloguePerson("demo@winecellar.example", "Dana", "a-cellar-by-the-sea")
OPERATOR = CataloguePerson("operator@winecellar.example", "Olga", "keys-to-the-cellar", is_operator=True)
OTHERS = (
    CataloguePerson("alice@mailbox.example", "Alice"),
    CataloguePerson("bob@mailbox.example", "Bob"),
    CataloguePerson("charlie@mailbox.example", "Charlie"),
    CataloguePerson("ines@mailbox.example", "Inés"),
    CataloguePerson("jonas@mailbox.example", "Jonas"),
    CataloguePerson("mei@mailbox.example", "Mei"),
    CataloguePerson("noor@mailbox.example", "Noor"),
    CataloguePerson("thabo@mailbox.example", "Thabo"),
    CataloguePerson("yusuf@mailbox.example", "Yusuf"),
)
PRICE_ENDINGS = {merchant.id: merchant.endings for merchant in MERCHANTS}
PEOPLE = (COLLECTOR, OPERATOR, *OTHERS)


@cache
def wines() -> tuple[CatalogueWine, ...]:
    """Reads wines.csv."""
    merchant_ids = {merchant.letter: merchant.id for merchant in MERCHANTS}
    with WINES_FILE.open(encoding="utf-8", newline="") as lines:
        return tuple(
            CatalogueWine(
                id=row["id"],
                name=row["name"],
                producer=row["producer"],
                vintage=int(row["vintage"]) if row["vintage"] else None,
                size_ml=int(row["size_ml"]),
                colour=row["colour"],
                country=row["country"],
                region=row["region"],
                price_usd=Decimal(row["price_usd"]),
                sold_by=tuple(merchant_ids[letter] for letter in row["sold_by"]),
            )
            for row in csv.DictReader(lines)
        )


@cache
def alerts() -> dict[str, list[DemoAlert]]:
    """Reads alerts.csv. Returns the alerts by their owners' email addresses."""
    found: dict[str, list[DemoAlert]] = {person.email: [] for person in PEOPLE}
    with ALERTS_FILE.open(encoding="utf-8", newline="") as lines:
        for row in csv.DictReader(lines):
            found[row["email"]] += [
                DemoAlert(wine_id, Decimal(row["fraction"]), row["merchant_id"] or None)
                for wine_id in row["wine_ids"].split()
            ]
    return found


def usual_price(wine: CatalogueWine, merchant: CatalogueMerchant) -> Decimal:
    """Returns the merchant's price in a calm market, before rounding."""
    return wine.price_usd * merchant.price_level


def listings() -> list[MarketListing]:
    """Returns every offer of the catalogue at its usual price."""
    merchants = {merchant.id: merchant for merchant in MERCHANTS}
    return [
        MarketListing(wine.id, merchant_id, usual_price(wine, merchants[merchant_id]))
        for wine in wines()
        for merchant_id in wine.sold_by
    ]
