"""The bottle that is drawn for a wine without a picture, and how pictures are put into pages."""

import re
from typing import Any

import pytest
from django.contrib.staticfiles.finders import find
from django.template import Context, Template
from PIL import Image

from pricing.models import Wine
from pricing.pictures.drawing import (
    BORDEAUX,
    BURGUNDY,
    CHAMPAGNE,
    COLOURS,
    FLUTE,
    HEIGHT,
    WIDTH,
    BottleShape,
    draw_bottle,
)
from pricing.pictures.selectors import BottlePicture, email_picture_url


@pytest.mark.parametrize(
    ("colour", "country", "region", "shape"),
    [
        ("red", "France", "Saint-Estèphe, Bordeaux", BORDEAUX),
        ("red", "France", "Volnay, Burgundy", BURGUNDY),
        ("white", "France", "Chablis", BURGUNDY),
        ("white", "France", "Alsace", FLUTE),
        ("white", "Germany", "Mosel", FLUTE),
        ("red", "Germany", "Baden", BORDEAUX),
        ("sparkling", "England", "Kent", CHAMPAGNE),
        ("fortified", "Portugal", "Douro", BORDEAUX),
        ("sweet", "France", "Sauternes, Bordeaux", BORDEAUX),
        ("red", "Chile", "", BORDEAUX),
    ],
)
def test_a_bottle_has_the_schema_that_is_usual_for_its_wine(
    colour: str, country: str, region: str, shape: BottleShape
) -> None:
    assert draw_bottle(colour=colour, country=country, region=region).shape == shape


@pytest.mark.parametrize(
    ("name", "colour", "file"),
    [
        ("Polish Hill Riesling", "white", "flute-white"),
        ("RIESLING Icewine", "sweet", "flute-sweet"),
        ("Riesling Kabinett", "", "flute-white"),
        ("Riesling Sekt", "sparkling", "champagne-sparkling"),
        ("Schwarzriesling", "red", "bordeaux-red"),
    ],
)
def test_a_still_riesling_is_drawn_in_a_flute_wherever_it_grows(name: str, colour: str, file: str) -> None:
    assert draw_bottle(colour=colour, country="Australia", region="", name=name).file == f"bottles/{file}.png"


def test_every_colour_of_wine_has_colours_of_its_own() -> None:
    assert set(COLOURS) == set(Wine.Colour.values)
    assert len(set(COLOURS.values())) == len(COLOURS)


def test_a_wine_of_unknown_colour_looks_like_no_colour_of_wine() -> None:
    assert draw_bottle(colour="", country="", region="").colours not in COLOURS.values()


def render(pictures: dict[str, BottlePicture], tag: str = "bottle_picture wine pictures height=72") -> str:
    wine = Wine(id="wn_1", name="<Krug>", colour="red", country="France", region="")
    return Template(f"{{% {tag} %}}").render(Context({"wine": wine, "pictures": pictures}))


def test_a_picture_has_its_size_and_loads_late() -> None:
    image = render({"wn_1": BottlePicture("a" * 32, 200, 640)})
    assert image.strip() == (
        f'<img class="bottle" src="/pictures/{"a" * 32}-small.webp" width="22" height="72" loading="lazy" '
        'decoding="async" alt="">'
    )
    large = render({"wn_1": BottlePicture("a" * 32, 200, 640)}, "bottle_picture wine pictures height=200 alt=wine.name")
    assert "-large.webp" in large
    assert 'alt="&lt;Krug&gt;"' in large


def test_a_wine_without_a_picture_gets_a_drawing_that_the_content_security_policy_allows() -> None:
    drawing = render({"wn_2": BottlePicture("a" * 32, 200, 640)}).strip()
    assert drawing.startswith('<svg class="bottle" width="22" height="72"')
    assert 'aria-hidden="true"' in drawing
    assert not re.search(r"style|script|\bon\w+=", drawing)
    named = render({}, "bottle_picture wine pictures height=200 alt=wine.name")
    assert 'role="img" aria-label="&lt;Krug&gt;"' in named


@pytest.mark.parametrize("region", ["", "Alsace", "Burgundy"])
@pytest.mark.parametrize("colour", [*Wine.Colour.values, ""])
def test_emails_show_the_drawn_bottle_as_png(colour: str, region: str, settings: Any) -> None:
    url = email_picture_url(Wine(colour=colour, region=region), None)
    assert url.startswith(f"{settings.SITE_URL}/static/bottles/")
    file = find(url.removeprefix(f"{settings.SITE_URL}/static/"))
    with Image.open(file) as image:
        assert (image.format, image.size) == ("PNG", (WIDTH, HEIGHT))
