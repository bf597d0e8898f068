"""Turning merchants' files into pictures of bottles."""

import io
import struct
import zlib

import pytest
from PIL import Image

from pricing.pictures.convert import LARGE, SMALL, UnusablePictureError, convert, convert_capped
from tests.helpers.pictures.shop import bottle_photo


def opened(data: bytes) -> Image.Image:
    return Image.open(io.BytesIO(data))


@pytest.mark.parametrize(
    ("file_format", "mode"),
    [("JPEG", "RGB"), ("JPEG", "L"), ("JPEG", "CMYK"), ("PNG", "RGBA"), ("PNG", "P"), ("WEBP", "RGB"), ("GIF", "P")],
)
def test_every_usual_format_is_read(file_format: str, mode: str) -> None:
    picture = convert(bottle_photo(file_format, mode=mode, size=(1_200, 1_600)))
    small, large, email = map(opened, (picture.small, picture.large, picture.email))
    assert [small.format, large.format, email.format] == ["WEBP", "WEBP", "JPEG"]
    assert (small.height, large.height, email.height) == (SMALL, LARGE, SMALL)
    assert large.size == (picture.width, picture.height)


def test_the_background_around_the_bottle_is_cut_off() -> None:
    picture = convert(bottle_photo(size=(1_000, 1_000)))
    assert picture.width < picture.height / 3


def test_a_transparent_background_is_white_in_emails() -> None:
    photo = Image.new("RGBA", (400, 400), (0, 0, 0, 0))
    photo.paste((80, 10, 30, 255), (150, 50, 250, 350))
    target = io.BytesIO()
    photo.save(target, "PNG")
    picture = convert(target.getvalue())
    assert opened(picture.large).mode == "RGBA"
    assert min(opened(picture.email).convert("RGB").getpixel((0, 0))) > 200


def test_photos_are_turned_upright_and_lose_their_metadata() -> None:
    photo, exif, target = opened(bottle_photo(size=(800, 600))), Image.Exif(), io.BytesIO()
    exif[0x0112], exif[0x010E] = 6, "taken at home"  # turned by 90 degrees
    photo.save(target, "JPEG", exif=exif)
    picture = convert(target.getvalue())
    assert picture.width > picture.height
    assert b"taken at home" not in picture.small + picture.large + picture.email


def png_header(width: int, height: int) -> bytes:
    """Returns the beginning of a PNG that claims to have so many pixels."""
    header = b"IHDR" + struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0)
    pixels = struct.pack(">I", 1_000) + b"IDAT"
    return b"\x89PNG\r\n\x1a\n" + struct.pack(">I", 13) + header + struct.pack(">I", zlib.crc32(header)) + pixels


@pytest.mark.parametrize(
    ("data", "reason"),
    [
        (b"", "not a JPEG"),
        (b"<svg xmlns='http://www.w3.org/2000/svg'/>", "not a JPEG"),
        (b"<!doctype html><title>Not found</title>", "not a JPEG"),
        (bottle_photo("BMP"), "not a JPEG"),
        (bottle_photo()[:2_000], "broken"),
        (png_header(8_000, 8_000), "too many"),
        (png_header(50_000, 50_000), "too many"),
        (bottle_photo(size=(20, 20)), "too few"),
        (bottle_photo(colour="white"), "empty"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_file_that_cannot_be_shown_is_refused_with_a_reason(data: bytes, reason: str) -> None:
    with pytest.raises(UnusablePictureError, match=reason):
        convert(data)


@pytest.mark.expensive
def test_the_largest_picture_is_converted_within_the_limit_on_memory_and_refused_beyond_it(monkeypatch) -> None:
    photo, target = Image.new("RGBA", (5_000, 8_000)), io.BytesIO()
    photo.paste((80, 10, 30, 255), (2_000, 500, 3_000, 7_500))
    photo.save(target, "PNG", compress_level=1)
    assert convert_capped(target.getvalue()).height == LARGE
    monkeypatch.setattr("pricing.pictures.convert.MEMORY_BYTES", 150_000_000)
    with pytest.raises(UnusablePictureError, match="too much memory"):
        convert_capped(target.getvalue())
