"""Chooses the picture of a wine for pages and emails: the merchant's, or else a drawn bottle."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from django.conf import settings
from django.templatetags.static import static
from django.urls import reverse

from pricing.models import Wine, WinePicture
from pricing.pictures.convert import SMALL
from pricing.pictures.drawing import draw_bottle

SMALL_FILE, LARGE_FILE, EMAIL_FILE = "small.webp", "large.webp", "small.jpg"
FILES = {SMALL_FILE: "small", LARGE_FILE: "large", EMAIL_FILE: "email"}  # the fields of models.Picture
PIXEL_RATIO = 2  # pixels of the file for each pixel of the page


@dataclass(frozen=True, slots=True)
class BottlePicture:
    """A stored picture. `width` and `height` give its aspect ratio."""

    hash: str
    width: int
    height: int

    def url(self, *, height: int) -> str:
        """Returns the address of the file that is sharp at this height."""
        return picture_url(self.hash, SMALL_FILE if PIXEL_RATIO * height <= SMALL else LARGE_FILE)


def find_pictures(wine_ids: Iterable[str]) -> dict[str, BottlePicture]:
    """Returns the pictures of those wines that have one: 1 query, or none without wines."""
    shown = WinePicture.objects.filter(wine__in=list(wine_ids), picture__isnull=False)
    rows = shown.values_list("wine_id", "picture__hash", "picture__width", "picture__height")
    return {wine_id: BottlePicture(picture_hash, width, height) for wine_id, picture_hash, width, height in rows}


def email_picture_url(wine: Wine, picture: BottlePicture | None) -> str:
    """Returns the absolute address of a JPEG of the picture, or of a PNG of the drawn bottle: emails show no SVG."""
    if picture:
        return f"{settings.SITE_URL}{picture_url(picture.hash, EMAIL_FILE)}"
    drawn = draw_bottle(colour=wine.colour, country=wine.country, region=wine.region, name=wine.name)
    return f"{settings.SITE_URL}{static(drawn.file)}"


def picture_url(picture_hash: str, file: str) -> str:
    return reverse("picture", args=[picture_hash, file])
