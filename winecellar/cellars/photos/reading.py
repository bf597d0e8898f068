"""Defines what was read in a photo. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple


class LabelLine(NamedTuple):
    """A line of text. `size` is the height of its letters, as a share of the tallest line's."""

    text: str
    size: float


@dataclass(frozen=True, slots=True)
class PhotoReading:
    """The lines from top to bottom, the digits of a barcode or "", and the photo as WebP in two sizes."""

    lines: list[LabelLine]
    barcode: str
    small: bytes
    large: bytes
