"""Finds the lines of text and the barcode in a picture, whichever way it is turned. Only reader.py imports it.

Reading a line takes time in proportion to its length. So the tallest lines are read first, and small print is left out
when the budget is spent.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Any, NamedTuple

import zxingcpp
from PIL import Image
from rapidocr import RapidOCR

from pricing.pictures import pixels
from winecellar.cellars.photos.reading import LabelLine

DETECTION_SIZE = 832  # lines are found in a copy of this size, and cut from the picture itself
STRIP_HEIGHT = 48  # the model's
MIN_STRIP_WIDTH, MAX_STRIP_WIDTH = 128, 960
BUDGET = 5_000  # the width of all strips that are read, about 250 letters
SURE, LEGIBLE = 0.9, 0.6  # the model's confidence in a line
LINES_TRIED_BOTH_WAYS = 4
MIN_SIDEWAYS_RATIO = 1.3  # a box that is so much taller than wide has a line on its side
MAX_HEIGHT_PER_WIDTH = 2.5  # of a letter with its margins
EDGE = 0.28  # of the width
OPTIONS = {
    "Global.log_level": "critical",
    "Global.use_cls": False,  # this model often mistakes Latin letters for upside down
    "EngineConfig.onnxruntime.intra_op_num_threads": 1,
    "EngineConfig.onnxruntime.inter_op_num_threads": 1,
    "EngineConfig.onnxruntime.enable_cpu_mem_arena": True,  # reuses memory
    "Det.limit_type": "max",
    "Det.limit_side_len": DETECTION_SIZE,
    # Lenient, since curved and ornate lines fill little of their box. What is no text is then illegible.
    "Det.score_mode": "slow",
    "Det.thresh": 0.2,
    "Det.box_thresh": 0.3,
    "Det.use_dilation": False,
    "Det.mean": [0.485, 0.456, 0.406],  # as the model was trained
    "Det.std": [0.229, 0.224, 0.225],
    "Rec.rec_img_shape": [3, STRIP_HEIGHT, MIN_STRIP_WIDTH],
}

Point = tuple[float, float]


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
    engine = RapidOCR(params=OPTIONS)
    boxes = _find_boxes(engine, picture)
    central = [box for box in boxes if not box.is_at_edge(picture)]
    boxes = _within_budget(central or boxes)
    level = [box for box in boxes if not box.is_sideways]
    sideways = [box for box in boxes if box.is_sideways]
    texts = []
    for parallel in sorted((level, sideways), key=len, reverse=True):
        texts += _read_parallel(engine, picture, parallel)
    # The box of a curved line is much taller than its letters, which their width shows.
    heights = [min(box.height, MAX_HEIGHT_PER_WIDTH * box.length / len(text)) for box, text in texts]
    return [LabelLine(text, round(height / max(heights), 2)) for (_, text), height in zip(texts, heights, strict=True)]


def _find_boxes(engine: Any, picture: Image.Image) -> list[TextBox]:
    small = pixels.resize(picture, DETECTION_SIZE)
    found = engine(small, use_det=True, use_rec=False).boxes
    if found is None:
        return []
    boxes = []
    for corners in (found * (picture.width / small.width)).tolist():
        top_left, top_right, bottom_right, bottom_left = corners
        if math.dist(top_left, bottom_left) > MIN_SIDEWAYS_RATIO * math.dist(top_left, top_right):
            boxes.append(TextBox(top_right, bottom_right, bottom_left, top_left, is_sideways=True))
        else:
            boxes.append(TextBox(top_left, top_right, bottom_right, bottom_left, is_sideways=False))
    return [box for box in boxes if box.height >= 1 and box.length >= 1]


def _within_budget(boxes: list[TextBox]) -> list[TextBox]:
    chosen, left = [], BUDGET
    for box in sorted(boxes, key=lambda box: box.height, reverse=True):
        cost = max(box.strip_width, MIN_STRIP_WIDTH)
        if cost <= left:
            chosen.append(box)
            left -= cost
    return chosen


def _read_parallel(engine: Any, picture: Image.Image, boxes: list[TextBox]) -> list[tuple[TextBox, str]]:
    """Reads lines that are all the same way up. The tallest ones come first, and show which way that is."""
    strips = [_cut_strip(picture, box) for box in boxes]
    first, others = strips[:LINES_TRIED_BOTH_WAYS], strips[LINES_TRIED_BOTH_WAYS:]
    texts = [_read_strip(engine, strip, is_turned=False) for strip in first]
    is_turned = False
    if any(text.confidence < SURE for text in texts):
        turned = [_read_strip(engine, strip, is_turned=True) for strip in first]
        if sum(text.evidence for text in turned) > sum(text.evidence for text in texts):
            texts, is_turned = turned, True
    texts += [_read_strip(engine, strip, is_turned=is_turned) for strip in others]
    legible = [(box, read.text) for box, read in zip(boxes, texts, strict=True) if read.evidence]
    return sorted(legible, key=lambda line: line[0].position, reverse=is_turned)


def _cut_strip(picture: Image.Image, box: TextBox) -> Image.Image:
    corners = (*box.top_left, *box.bottom_left, *box.bottom_right, *box.top_right)
    size = (round(box.length), round(box.height))
    straight = picture.transform(size, Image.Transform.QUAD, corners, Image.Resampling.BILINEAR)
    return straight.resize((box.strip_width, STRIP_HEIGHT))


def _read_strip(engine: Any, strip: Image.Image, *, is_turned: bool) -> StripText:
    result = engine(strip.rotate(180) if is_turned else strip, use_det=False, use_rec=True)
    if not result.txts:
        return StripText("", 0)
    return StripText(result.txts[0].strip(), result.scores[0])
