"""Stores cellars and their bottles, households, photos and valuations."""

from winecellar.cellars.models.cellars import Bottle, Cellar, Consumption, Import
from winecellar.cellars.models.facts import RowFacts
from winecellar.cellars.models.household import MAX_NAME_LENGTH, Author, Departure, Invitation, Membership
from winecellar.cellars.models.import_steps import ImportStep
from winecellar.cellars.models.json_links import JsonLink
from winecellar.cellars.models.photos import BottlePhoto, LabelPhoto
from winecellar.cellars.models.valuations import (
    EXACT_DECIMALS,
    FrozenPrice,
    Night,
    Valuation,
    ValuationLines,
)

__all__ = [
    "EXACT_DECIMALS",
    "MAX_NAME_LENGTH",
    "Author",
    "Bottle",
    "BottlePhoto",
    "Cellar",
    "Consumption",
    "Departure",
    "FrozenPrice",
    "Import",
    "ImportStep",
    "Invitation",
    "JsonLink",
    "LabelPhoto",
    "Membership",
    "Night",
    "RowFacts",
    "Valuation",
    "ValuationLines",
]
