"""Declares what a note says: its wine, its day, a rating in stars or points, and a text. Pure."""

from __future__ import annotations

import hashlib
from datetime import date
from decimal import Decimal
from typing import NamedTuple

from pricing.text import one_line
from winecellar.cellars.bottle_fields import MAX_RATING

MAX_STARS = 5
POINTS_PER_STAR = MAX_RATING // MAX_STARS  # a tenth of a star is two points, so no rating is rounded
MAX_SOURCE_KEY_LENGTH = 200
LIKES = {True: "Liked", False: "Didn’t like", None: ""}
FLAWED = "Flawed bottle"
WINE_FIELDS = ("name", "producer", "vintage", "non_vintage", "colour", "country", "region")  # of a note, as of a bottle


class NoteDetails(NamedTuple):
    """A note without a bottle. `rating` is out of 100, also if it was given `in_stars`.

    `source_key` names the note in the file that it came from, such as “vivino:123”.
    """

    name: str
    producer: str = ""
    vintage: int | None = None
    non_vintage: bool = False
    colour: str = ""
    country: str = ""
    region: str = ""
    on: date | None = None
    rating: int | None = None
    in_stars: bool = False
    note: str = ""
    source_key: str = ""
    liked: bool | None = None
    is_flawed: bool = False


def make_content_key(note: NoteDetails) -> str:
    """Returns the `source_key` of a note to which its file gives none."""
    content = f"{note.name}|{note.vintage}|{note.on}|{note.rating}|{note.note}"
    return f"row:{hashlib.blake2s(content.encode(), digest_size=16).hexdigest()}"


def is_same_text(one: str, other: str) -> bool:
    """Compares two notes without their spacing, since browsers and spreadsheets write line breaks differently."""
    return one_line(one) == one_line(other)


def has_text(note: str, text: str) -> bool:
    """Returns whether a note contains a text, whatever their spacing."""
    return one_line(text) in one_line(note)


def join_texts(note: str, text: str) -> str:
    """Adds a text to a note that does not have it yet."""
    return note if has_text(note, text) else f"{note}\n{text}".strip()


def to_stars(rating: int) -> Decimal:
    """Returns the stars of a stored rating, without trailing zeros: 4.3 for 86, and 4 for 80."""
    return Decimal(rating) / POINTS_PER_STAR


def format_rating(rating: int | None, *, in_stars: bool) -> str:
    """Returns “92/100”, “4.5 stars”, or "" without a rating."""
    if not rating:
        return ""
    if not in_stars:
        return f"{rating}/{MAX_RATING}"
    return "1 star" if rating == POINTS_PER_STAR else f"{to_stars(rating)} stars"


def format_verdict(rating: int | None, *, in_stars: bool, liked: bool | None, is_flawed: bool) -> str:
    """Returns what a note says apart from its text, such as “91/100 · Liked”, or ""."""
    parts = (format_rating(rating, in_stars=in_stars), LIKES[liked], FLAWED if is_flawed else "")
    return " · ".join(filter(None, parts))
