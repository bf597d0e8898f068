"""Turns a merchant's picture into the sizes that we show. Uses neither Django nor the database.

Reads JPEG, PNG, WebP and GIF. A file's format and number of pixels are checked before it is decoded.
"""

from __future__ import annotations

import hashlib
import io
import threading
import warnings
from dataclasses import dataclass

from PIL import Image, ImageChops, UnidentifiedImageError

from pricing.pictures.pixels import load_upright, on_white, resize, save
from security.capped_process import CapExceededError, run_capped

FORMATS = ("JPEG", "PNG", "WEBP", "GIF")
MAX_PIXELS = 40_000_000  # more than cameras of shops have; decoded they take 160 MB
MAX_WEBP_PIXELS = 16_000_000  # its decoder keeps four copies
MAX_SIDE = 65_535  # as in JPEG
MEMORY_BYTES, CPU_SECONDS = 380_000_000, 15  # of the process that converts one picture
MIN_SIDE = 40  # smaller pictures are placeholders and tracking pixels
SMALL, LARGE = 160, 640  # the height, and the greatest width: 80 and 320 on pages, for sharp screens
WORKING_SIZE = 4 * LARGE  # for a bottle that is a quarter as high as its picture
COLOUR_TOLERANCE = 12  # of 255: how far compression changes a plain background
MARGIN = 0.02  # of the height that remains around the bottle
_PRELOAD = "pricing.pictures.preload"
# One picture at a time in each process, so that the limit on memory holds for all its threads together.
_lock = threading.Lock()


class UnusablePictureError(Exception):
    """The file is not a picture that we show. The message says why."""


@dataclass(frozen=True, slots=True)
class ConvertedPicture:
    """The fields of models.Picture."""

    hash: str
    small: bytes
    large: bytes
    email: bytes
    width: int
    height: int


def convert_capped(data: bytes) -> ConvertedPicture:
    """Converts in a child process with limited memory and time. Raises UnusablePictureError."""
    try:
        with _lock:
            return run_capped(convert, data, cpu_seconds=CPU_SECONDS, memory_bytes=MEMORY_BYTES, preload=_PRELOAD)
    except CapExceededError as error:
        raise UnusablePictureError("the picture takes too much memory or time to read") from error


def convert(data: bytes) -> ConvertedPicture:
    """Returns the picture in all sizes. Raises UnusablePictureError for every file that cannot be shown."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", Image.DecompressionBombWarning)  # our own limit is lower
        try:
            picture = _decode(data)
            large = resize(picture, LARGE)
            small = resize(large, SMALL)
            width, height = large.size
            return ConvertedPicture(
                hash=hashlib.sha256(data).hexdigest()[:32],
                small=save(small, "WEBP"),
                large=save(large, "WEBP"),
                email=save(on_white(small), "JPEG"),
                width=width,
                height=height,
            )
        except (UnusablePictureError, MemoryError):
            raise
        except Exception as error:  # Pillow raises almost anything for a broken file
            raise UnusablePictureError("the picture is broken") from error


def _decode(data: bytes) -> Image.Image:
    """Returns the first frame, upright, without a plain margin, in RGB or RGBA."""
    try:
        picture: Image.Image = Image.open(io.BytesIO(data), formats=FORMATS)
    except UnidentifiedImageError as error:
        raise UnusablePictureError("not a JPEG, PNG, WebP or GIF") from error
    except Image.DecompressionBombError as error:  # before we can ask for the size
        raise UnusablePictureError("the picture has too many pixels") from error
    width, height = picture.size
    if width * height > (MAX_WEBP_PIXELS if picture.format == "WEBP" else MAX_PIXELS) or max(width, height) > MAX_SIDE:
        raise UnusablePictureError(f"the picture has too many pixels ({width} × {height})")
    picture = _trim(load_upright(picture, WORKING_SIZE))
    if min(picture.size) < MIN_SIDE:
        raise UnusablePictureError(f"the picture has too few pixels ({picture.width} × {picture.height})")
    return picture


def _trim(picture: Image.Image) -> Image.Image:
    """Cuts off a transparent or plain background around the bottle, which would make it tiny in a list."""
    if picture.mode == "RGBA":
        box = picture.getchannel("A").getbbox()
    else:
        plain = Image.new("RGB", picture.size, picture.getpixel((0, 0)))
        difference = ImageChops.difference(picture, plain).convert("L")
        box = difference.point(lambda value: 255 if value > COLOUR_TOLERANCE else 0).getbbox()
    if box is None:
        raise UnusablePictureError("the picture is empty")
    margin = round(MARGIN * (box[3] - box[1]))
    left, top, right, bottom = box
    right, bottom = min(right + margin, picture.width), min(bottom + margin, picture.height)
    return picture.crop((max(left - margin, 0), max(top - margin, 0), right, bottom))
