"""Loads, resizes and saves pictures with little memory. Uses neither Django nor the database."""

from __future__ import annotations

import io
import math

from PIL import ExifTags, Image, ImageOps

STRIP_PIXELS = 1_000_000
QUALITY = 82


def load_upright(picture: Image.Image, size: int) -> Image.Image:
    """Decodes the first frame of an opened file. Returns it upright, in RGB or RGBA, and at most `size` large."""
    scale = min(size / max(picture.size), 1)
    wanted = (math.ceil(picture.width * scale), math.ceil(picture.height * scale))
    picture.draft("RGB", wanted)  # reads a JPEG at a fraction of its size
    small = _shrink(picture, size)
    ImageOps.exif_transpose(small, in_place=True)
    return small


def _shrink(picture: Image.Image, size: int) -> Image.Image:
    """Converts strips, so that no full-size copy is made."""
    picture.load()
    mode = "RGBA" if picture.has_transparency_data else "RGB"
    factor = math.ceil(max(picture.size) / size)
    small = Image.new(mode, (math.ceil(picture.width / factor), math.ceil(picture.height / factor)))
    rows = factor * max(STRIP_PIXELS // picture.width // factor, 1)
    for top in range(0, picture.height, rows):
        strip = picture.crop((0, top, picture.width, min(top + rows, picture.height)))
        small.paste(strip.convert(mode).reduce(factor), (0, top // factor))
    small.getexif()[ExifTags.Base.Orientation] = picture.getexif().get(ExifTags.Base.Orientation, 1)
    return small


def resize(picture: Image.Image, size: int) -> Image.Image:
    """Returns a copy that fits a square of this size. Small pictures are not enlarged."""
    resized = picture.copy()
    resized.thumbnail((size, size), Image.Resampling.LANCZOS)
    return resized


def on_white(picture: Image.Image) -> Image.Image:
    if picture.mode == "RGB":
        return picture
    white = Image.new("RGB", picture.size, "white")
    white.paste(picture, mask=picture.getchannel("A"))
    return white


def save(picture: Image.Image, file_format: str) -> bytes:
    """Saves without metadata, such as the place where a photo was taken."""
    target = io.BytesIO()
    picture.save(target, file_format, quality=QUALITY)
    return target.getvalue()
