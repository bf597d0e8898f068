"""Finds the lines of text and the barcode in a picture, whichever way it is turned. Only reader.py imports it.

Reading a line takes time in proportion to its length. So the tallest lines are read first, and small print is left out
when the budget is spent.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import NamedTuple

import zxingcpp
from PIL import Image

from winecellar.cellars.photos.reading import LabelLine
from winecellar.cellars.photos.text_models import MIN_STRIP_WIDTH, STRIP_HEIGHT, Point, TextModels

DETECTION_SIZE = 832  # lines are found in a copy of this size, and cut from the picture itself
MAX_STRIP_WIDTH = 960
BUDGET = 5_000  # the width of all strips that are read, about 250 letters
SURE, LEGIBLE = 0.9, 0.6  # the model's confidence in a line
LINES_TRIED_BOTH_WAYS = 4
MIN_SIDEWAYS_RATIO = 1.3  # a box that is so much taller than wide has a line on its side
MAX_HEIGHT_PER_WIDTH = 2.5  # of a letter with its margins
EDGE = 0.28  # of the width


@dataclass(frozen=True, slots=True)
class TextBox:
    """The corners of a line, as if its text ran from left to right or from top to bottom."""

    top_left: Point
    top_right: Point
    bottom_right: Point
    bottom_left: Point
    is_sideways: bool

    @property
    def length(self) -> float:
        return math.dist(self.top_left, self.top_right)

    @property
    def height(self) -> float:
        return math.dist(self.top_left, self.bottom_left)

    @property
    def strip_width(self) -> int:
        return min(math.ceil(STRIP_HEIGHT * self.length / self.height), MAX_STRIP_WIDTH)

    def is_at_edge(self, picture: Image.Image) -> bool:
        """Returns whether the line is wholly at one end of its direction, as those of the next bottle on a shelf."""
        axis = 1 if self.is_sideways else 0
        start, end = self.top_left[axis] / picture.size[axis], self.top_right[axis] / picture.size[axis]
        return end < EDGE or start > 1 - EDGE

    @property
    def position(self) -> float:
        """Returns a number that grows from line to line."""
        x, y = (sum(coordinates) for coordinates in zip(self.top_left, self.bottom_right, strict=True))
        return -x if self.is_sideways else y


class StripText(NamedTuple):
    text: str
    confidence: float

    @property
    def evidence(self) -> float:
        """Returns how much speaks for this way up. Turned over, a line gives fewer letters with less confidence."""
        letters = sum(map(str.isalnum, self.text))
        return max(self.confidence - LEGIBLE, 0) * letters if letters > 1 else 0  # emblems are read as one sign


def read_barcode(picture: Image.Image) -> str:
    """Returns the digits of an EAN or UPC, or "". Of several, none counts: they are on a shelf."""
    formats = zxingcpp.BarcodeFormats(zxingcpp.BarcodeFormat.EANUPC)
    codes = {code.text for code in zxingcpp.read_barcodes(picture.convert("L"), formats)}
    return codes.pop() if len(codes) == 1 else ""


def read_lines(picture: Image.Image) -> list[LabelLine]:
    """Returns the legible lines from the top of the label to its bottom, and then those that run across them."""
    models = TextModels()
    boxes = [_orient(corners) for corners in models.find_rectangles(picture, size=DETECTION_SIZE)]
    central = [box for box in boxes if not box.is_at_edge(picture)]
    boxes = _within_budget(central or boxes)
    level = [box for box in boxes if not box.is_sideways]
    sideways = [box for box in boxes if box.is_sideways]
    texts = []
    for parallel in sorted((level, sideways), key=len, reverse=True):
        texts += _read_parallel(models, picture, parallel)
    # The box of a curved line is much taller than its letters, which their width shows.
    heights = [min(box.height, MAX_HEIGHT_PER_WIDTH * box.length / len(text)) for box, text in texts]
    return [LabelLine(text, round(height / max(heights), 2)) for (_, text), height in zip(texts, heights, strict=True)]


def _orient(corners: list[Point]) -> TextBox:
    """Names the corners of a rectangle, which are clockwise from any of them."""
    turns = [corners[start:] + corners[:start] for start in range(4)]
    top_left, top_right, bottom_right, bottom_left = max(turns, key=_rightwards)
    if math.dist(top_left, bottom_left) > MIN_SIDEWAYS_RATIO * math.dist(top_left, top_right):
        return TextBox(top_right, bottom_right, bottom_left, top_left, is_sideways=True)
    return TextBox(top_left, top_right, bottom_right, bottom_left, is_sideways=False)


def _rightwards(corners: list[Point]) -> float:
    """Returns 1 if the first side points straight to the right, and less otherwise."""
    first, second, *_ = corners
    return (second[0] - first[0]) / math.dist(first, second)


def _within_budget(boxes: list[TextBox]) -> list[TextBox]:
    chosen, left = [], BUDGET
    for box in sorted(boxes, key=lambda box: box.height, reverse=True):
        cost = max(box.strip_width, MIN_STRIP_WIDTH)
        if cost <= left:
            chosen.append(box)
            left -= cost
    return chosen


def _read_parallel(models: TextModels, picture: Image.Image, boxes: list[TextBox]) -> list[tuple[TextBox, str]]:
    """Reads lines that are all the same way up. The tallest ones come first, and show which way that is."""
    strips = [_cut_strip(picture, box) for box in boxes]
    first, others = strips[:LINES_TRIED_BOTH_WAYS], strips[LINES_TRIED_BOTH_WAYS:]
    texts = [_read_strip(models, strip, is_turned=False) for strip in first]
    is_turned = False
    if any(text.confidence < SURE for text in texts):
        turned = [_read_strip(models, strip, is_turned=True) for strip in first]
        if sum(text.evidence for text in turned) > sum(text.evidence for text in texts):
            texts, is_turned = turned, True
    texts += [_read_strip(models, strip, is_turned=is_turned) for strip in others]
    legible = [(box, read.text) for box, read in zip(boxes, texts, strict=True) if read.evidence]
    return sorted(legible, key=lambda line: line[0].position, reverse=is_turned)


def _cut_strip(picture: Image.Image, box: TextBox) -> Image.Image:
    corners = (*box.top_left, *box.bottom_left, *box.bottom_right, *box.top_right)
    size = (round(box.length), round(box.height))
    straight = picture.transform(size, Image.Transform.QUAD, corners, Image.Resampling.BILINEAR)
    return straight.resize((box.strip_width, STRIP_HEIGHT))


def _read_strip(models: TextModels, strip: Image.Image, *, is_turned: bool) -> StripText:
    return StripText(*models.read_strip(strip.rotate(180) if is_turned else strip))
