"""Reads the diary: consumed bottles, and notes without a bottle."""

from __future__ import annotations

from datetime import date
from typing import NamedTuple

from django.db.models.functions import Coalesce

from pricing.text import fold
from winecellar.cellars.bottle_names import vintage_label
from winecellar.cellars.bottles.bottle_list import MAX_SEARCH_WORDS
from winecellar.cellars.models import Cellar, Consumption
from winecellar.cellars.note_fields import WINE_FIELDS, format_rating


class DiaryEntry(NamedTuple):
    """A note has no `bottle_id`. Finished wines that nobody wrote an entry for have no `entry_id`."""

    name: str
    producer: str
    vintage: int | None
    non_vintage: bool
    colour: str
    country: str
    region: str
    bottle_id: int | None
    left: int | None  # bottles in the cellar
    wine_id: str | None
    photo: int | None  # the ID of the bottles, if they have one
    entry_id: int | None = None
    on: date | None = None
    quantity: int | None = None
    how: str | None = None
    rating: int | None = None
    in_stars: bool = False
    note: str = ""
    author_id: int | None = None
    author: str | None = None  # in a shared cellar

    @property
    def vintage_label(self) -> str:
        return vintage_label(self.vintage, non_vintage=self.non_vintage)

    @property
    def rating_label(self) -> str:
        return format_rating(self.rating, in_stars=self.in_stars)

    @property
    def how_label(self) -> str:
        """Returns what happened to the bottles, unless they were drunk."""
        return Consumption.How(self.how).label if self.how and self.how != Consumption.How.DRUNK else ""


BOTTLE_COLUMNS = ("id", "quantity", "wine", "photo")
ENTRY_COLUMNS = ("id", "on", "quantity", "how", "rating", "in_stars", "note", "author", "author__name")


def list_diary(cellar: Cellar, search: str = "") -> list[DiaryEntry]:
    """Returns the diary, the latest first: 2 queries. Every word of the search must occur."""
    wine = [Coalesce(f"bottle__{field}", field) for field in WINE_FIELDS]
    written = cellar.entries.values_list(*wine, *(f"bottle__{column}" for column in BOTTLE_COLUMNS), *ENTRY_COLUMNS)
    finished = cellar.bottles.filter(quantity=0, on_order=0, consumptions=None).order_by("name", "pk")
    entries = [DiaryEntry(*row) for row in (*written, *finished.values_list(*WINE_FIELDS, *BOTTLE_COLUMNS))]
    words = fold(search).split()[:MAX_SEARCH_WORDS]
    return [entry for entry in entries if _has_words(entry, words)] if words else entries


def _has_words(entry: DiaryEntry, words: list[str]) -> bool:
    texts = (entry.name, entry.producer, entry.vintage_label, entry.region, entry.country, entry.note, entry.author)
    text = " ".join(map(fold, filter(None, texts)))
    return all(word in text for word in words)
