"""A subtitle is not glued to the name, and a bottle stored with a glued name stays. The pages are model-written."""

import pytest

from pricing.following.pasted import stored
from pricing.following.pasted.pins import Pin, Reading
from pricing.following.shops.sitemap.products import read_listings
from tests.helpers.pasted.unmarked import GONE, URL, later, read


def titled(heading, price=27):
    return f"""<div itemscope itemtype="https://schema.org/Product"><h1 itemprop="name">{heading}</h1>
    <p itemprop="offers" itemscope itemtype="https://schema.org/Offer">£<span itemprop="price">{price}</span></div>"""


@pytest.mark.parametrize(
    ("heading", "name"),
    [
        ("Hollin Old Vines Estate 2021<small>dry red</small>", "Hollin Old Vines Estate 2021 dry red"),
        ("<span>Hollin Old Vines Estate Riesling</span><span>Mosel</span>", "Hollin Old Vines Estate Riesling Mosel"),
        ("L’<b>Enclos</b> 1<sup>er</sup> Cru<!-- Name -->", "L’Enclos 1er Cru"),
    ],
)
def test_the_parts_of_a_name_are_joined_as_visitors_read_them(heading, name):
    assert read(titled(heading)).name == name


def test_a_bottle_with_a_glued_name_is_found_again():
    glued, cheaper = (
        read(titled("Hollin Old Vines Estate 2021Gamay")),
        titled("Hollin Old Vines Estate 2021<small>Gamay</small>", 19),
    )
    pin = stored.dump(Pin(Reading(URL, glued), glued.selected))
    assert later(pin, cheaper) == 19
    assert later(pin, cheaper.replace("2021", "2022")) == GONE
    [listing] = read_listings(read(cheaper), URL, read_listings(glued, URL, []))
    assert (listing.key, listing.name, listing.price) == (
        "Hollin Old Vines Estate 2021Gamay",
        "Hollin Old Vines Estate 2021 Gamay",
        "19.00",
    )
