"""Describes the rows of a cellar's lists, and says whether their bottles are ready to drink. Pure."""

from __future__ import annotations

from enum import StrEnum
from typing import NamedTuple

from winecellar.cellars.bottle_names import describe_place, vintage_label


class DrinkWindowState(StrEnum):
    UNKNOWN = "unknown"
    EARLY = "early"
    NOW = "now"
    LAST_YEAR = "last year"
    PAST = "past"


class HeldBottles(NamedTuple):
    """A row of bottles in a cellar. The fields from `colour` on are its facts."""

    id: int
    name: str
    producer: str
    vintage: int | None
    non_vintage: bool
    size_ml: int
    quantity: int
    location: str
    bin: str
    wine_id: str | None
    photo: int | None  # the ID of the bottles, if they have one
    colour: str
    country: str
    region: str
    grapes: str
    drink_from: int | None
    drink_until: int | None
    is_suggested: bool  # the drinking window

    @property
    def vintage_label(self) -> str:
        return vintage_label(self.vintage, non_vintage=self.non_vintage)

    @property
    def place(self) -> str:
        return describe_place(self.location, self.bin)


def drink_window_state(bottle: HeldBottles, year: int) -> DrinkWindowState:
    """Compares a year with the bottle's drink window. Both ends belong to it, and one of them may be open."""
    if bottle.drink_from is None and bottle.drink_until is None:
        return DrinkWindowState.UNKNOWN
    if bottle.drink_from is not None and year < bottle.drink_from:
        return DrinkWindowState.EARLY
    if bottle.drink_until is None or year < bottle.drink_until:
        return DrinkWindowState.NOW
    return DrinkWindowState.LAST_YEAR if year == bottle.drink_until else DrinkWindowState.PAST
