"""Draws the label of a wine, for trying the camera button without a bottle."""

from __future__ import annotations

from collections.abc import Sequence

from PIL import Image, ImageDraw, ImageFont

SAMPLE_LABEL = ("CHATEAU MONTROSE", "2016", "Saint-Estephe", "Mis en bouteille au chateau")
WIDTH, HEIGHT = 900, 1200
PAPER = (120, 200, 780, 1000)
TALLEST, OTHERS = 72, 46
MARGIN = 40


def draw_label(lines: Sequence[str]) -> Image.Image:
    """Returns a picture of a bottle with these lines, the first in the tallest letters. The font has no accents."""
    picture = Image.new("RGB", (WIDTH, HEIGHT), "#1d2b1f")
    draw = ImageDraw.Draw(picture)
    draw.rectangle(PAPER, fill="#f4eedf")
    left, top, right, bottom = PAPER
    room, step = right - left - 2 * MARGIN, (bottom - top) / (len(lines) + 1)
    for number, line in enumerate(lines, 1):
        size = TALLEST if number == 1 else OTHERS
        length = draw.textlength(line, ImageFont.load_default(size))
        font = ImageFont.load_default(size * min(room / length, 1))
        draw.text((WIDTH / 2, top + number * step), line, fill="#3a1620", font=font, anchor="mm")
    return picture
