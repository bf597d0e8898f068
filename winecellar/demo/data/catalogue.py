"""Defines the demo's data: real wines, invented merchants and invented people. Imports no Django."""

import csv
from dataclasses import dataclass
from decimal import Decimal
from functools import cache
from pathlib import Path

from pricing.money.reference_rates import reference_rates
from pricing.terms import PLAIN, Basis, Terms
from winecellar.config.published_accounts import COLLECTOR_EMAIL, OPERATOR_EMAIL, PASSWORDS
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
    currency: str = "USD"
    country: str = "US"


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
class SpecialTerms:
    """Wines that a merchant also sells on other terms, at this share of its price of a single bottle."""

    merchant_id: str
    terms: Terms
    share: Decimal
    wine_ids: tuple[str, ...]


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
    CatalogueMerchant(
        "H", "mch_231", "Halcott Wine Rooms", "https://halcott.example", Decimal("1.09"), (0,), "GBP", "GB"
    ),
    CatalogueMerchant(
        "F", "mch_305", "Ferrymead Vaults", "https://ferrymead.example", Decimal("1.03"), (0, 50), "EUR", "IE"
    ),
    CatalogueMerchant("L", "mch_467", "Lantern Street Wines", "https://lantern-street.example", Decimal("0.99"), (99,)),
)
CASES = SpecialTerms("mch_014", Terms(bottles=6), Decimal("0.90"), ("wn_4522", "wn_5203", "wn_5901", "wn_6104"))
IN_BOND = SpecialTerms("mch_231", Terms(Basis.IN_BOND), Decimal("0.76"), ("wn_4402", "wn_4406", "wn_4417", "wn_5101"))

# These passwords are public: load.py refuses to create the users in production.
COLLECTOR = CataloguePerson(COLLECTOR_EMAIL, "Dana", PASSWORDS[COLLECTOR_EMAIL])
OPERATOR = CataloguePerson(OPERATOR_EMAIL, "Olga", PASSWORDS[OPERATOR_EMAIL], is_operator=True)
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
    """Returns the merchant's price in a calm market, in its currency and before rounding."""
    rate = reference_rates()[merchant.currency]
    return wine.price_usd * merchant.price_level * (rate.per_eur / rate.usd_per_eur)


def listings() -> list[MarketListing]:
    """Returns every offer of the catalogue at its usual price."""
    merchants = {merchant.id: merchant for merchant in MERCHANTS}
    found = []
    for wine in wines():
        for merchant in map(merchants.__getitem__, wine.sold_by):
            shares = {PLAIN: Decimal(1)} | {
                special.terms.key: special.share
                for special in (CASES, IN_BOND)
                if special.merchant_id == merchant.id and wine.id in special.wine_ids
            }
            price = usual_price(wine, merchant)
            found += [
                MarketListing(wine.id, merchant.id, price * share, currency=merchant.currency, terms=terms)
                for terms, share in shares.items()
            ]
    return found
