"""Reads a photo in a child process with limited time and memory. Uses neither Django nor the database."""

from __future__ import annotations

import io
import os
import re
from importlib.util import find_spec

from PIL import Image

from pricing.pictures import pixels
from pricing.pictures.convert import LARGE, SMALL
from security.capped_process import CapExceededError, run_capped
from winecellar.cellars.photos import labels
from winecellar.cellars.photos.reading import PhotoReading

IS_INSTALLED = all(map(find_spec, ("onnxruntime", "pillow_heif", "rapidocr", "zxingcpp")))  # the extra `labels`
# How the files begin, by Pillow's name for their format.
SIGNATURES = {
    "JPEG": re.compile(rb"\xff\xd8\xff"),
    "PNG": re.compile(rb"\x89PNG\r\n"),
    "WEBP": re.compile(rb"RIFF....WEBP", re.DOTALL),
    "HEIF": re.compile(rb"....ftyp(?:hei[cxms]|hev[cxms]|mif1|msf1)", re.DOTALL),
}
MAX_MEGAPIXELS = 51  # phones with 50 have a little more
MAX_WEBP_MEGAPIXELS = 25  # its decoder keeps four copies
MIN_SIDE = 64
WORKING_SIZE = 2_048  # half of 12 megapixels' long side, which JPEG decodes quickly
# A photo needs a fraction of these. The memory is address space, which includes the libraries' code.
CPU_SECONDS, MEMORY_BYTES = 20, 1_200_000_000
CHILD_ENVIRONMENT = {
    "ORT_DISABLE_TELEMETRY": "1",  # or ONNX Runtime reports its use to Microsoft
    # Each further thread reserves memory, and takes a core from the site.
    "OPENBLAS_NUM_THREADS": "1",
    "OPENCV_FOR_THREADS_NUM": "1",
}


class UnusablePhotoError(Exception):
    """The file cannot be read. The message tells the user why."""


def detect_format(data: bytes) -> str:
    """Returns the format that a file's first bytes name, and decodes nothing. Raises UnusablePhotoError."""
    for name, signature in SIGNATURES.items():
        if signature.match(data):
            return name
    raise UnusablePhotoError(labels.NOT_A_PHOTO)


def read_photo(data: bytes) -> PhotoReading:
    """Raises UnusablePhotoError."""
    file_format = detect_format(data)
    try:
        return run_capped(_read_in_child, data, file_format, cpu_seconds=CPU_SECONDS, memory_bytes=MEMORY_BYTES)
    except CapExceededError as error:
        raise UnusablePhotoError(labels.TOO_HARD) from error


def _read_in_child(data: bytes, file_format: str) -> PhotoReading:
    os.environ.update(CHILD_ENVIRONMENT)
    picture = decode(data, file_format)
    from winecellar.cellars.photos import ocr  # noqa: PLC0415  (its libraries read the environment when they load)

    large = pixels.resize(picture, LARGE)
    return PhotoReading(
        lines=ocr.read_lines(picture),
        barcode=ocr.read_barcode(picture),
        small=pixels.save(pixels.resize(large, SMALL), "WEBP"),
        large=pixels.save(large, "WEBP"),
    )


def decode(data: bytes, file_format: str) -> Image.Image:
    """Returns the photo upright, in RGB, and at most WORKING_SIZE large. Raises UnusablePhotoError."""
    if file_format == "HEIF":
        import pillow_heif  # noqa: PLC0415

        pillow_heif.register_heif_opener(thumbnails=False, depth_images=False, aux_images=False, decode_threads=1)
    megapixels = MAX_WEBP_MEGAPIXELS if file_format == "WEBP" else MAX_MEGAPIXELS
    too_large = UnusablePhotoError(labels.TOO_MANY_PIXELS.format(megapixels=megapixels))
    try:
        opened = Image.open(io.BytesIO(data), formats=[file_format])
        if opened.width * opened.height > megapixels * 1_000_000:
            raise too_large  # noqa: TRY301
        picture = pixels.on_white(pixels.load_upright(opened, WORKING_SIZE))
    except Image.DecompressionBombError as error:
        raise too_large from error
    except (UnusablePhotoError, MemoryError):
        raise
    except Exception as error:  # Pillow raises almost anything for a broken file
        raise UnusablePhotoError(labels.BROKEN) from error
    if min(picture.size) < MIN_SIDE:
        raise UnusablePhotoError(labels.TOO_SMALL)
    return picture
