"""Gives the browser's site a wine with as much as a page can have. It runs in the site's `manage.py shell`."""

import io
import json

from django.conf import settings
from django.utils import timezone
from PIL import Image

from pricing.models import Picture, WinePicture
from tests.helpers.cast import described, merchant, price, wine
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import browser
from tests.helpers.cellars.my_wines.cast import note, page_of
from winecellar.cellars.models import Bottle

OWNER = "crowded"
NAMES = {
    "name": "Eulenberger Sonnenlay Riesling Trockenbeerenauslese Lange Goldkapsel Alte Reben Versteigerungswein",
    "producer": "Weingut Reichsfreiherr von Kauzenstein-Uhlenhorst Erben",
}


def create() -> None:
    """Prints the owner's cookie, and the addresses of their pages."""
    origin = {"colour": "white", "country": "Germany", "region": "Mosel"}
    wines = [wine(f"crowded_{year}", **NAMES, **origin, vintage=year) for year in range(1995, 2020)]
    described(*wines)
    shop = merchant("crowded", "The Old and Rare Wine Company of Upper Owlington")
    shop.website = "https://shop.example"
    shop.save()
    for listed in wines[1:]:
        price("12345.00", of=listed, at=shop)
    add_picture(wines[-1].pk)
    mine = {"inside": cellar(OWNER), **NAMES}
    for listed in wines[::3]:
        bottle(listed, quantity=12, location="Garage", **mine)
    unlisted_year = bottle(vintage=1976, family_id=wines[0].family_id, on_order=6, **mine)
    Bottle.objects.filter(pk=unlisted_year.pk).update(own_value=12345, own_currency="USD", drink_until=2100)
    note("Honey and saffron. " * 30, by=OWNER, **NAMES, vintage=2001, rating=90, in_stars=True)
    unlisted = note("Cherries", by=OWNER, name="Clos des Chouettes", producer="", rating=90, in_stars=True)
    pages = {
        "listed": f"/wines/{wines[-1].pk}",
        "sold out": f"/wines/{wines[0].pk}",
        "unlisted year": page_of(unlisted_year),
        "unlisted": page_of(unlisted),
    }
    cookie = browser(OWNER).cookies[settings.SESSION_COOKIE_NAME]
    print(json.dumps({"cookie": {"name": cookie.key, "value": cookie.value}, "pages": pages}))


def add_picture(wine_id: str) -> None:
    """It is square, as many shops' pictures are."""
    file = io.BytesIO()
    Image.new("RGB", (480, 480), "olive").save(file, "WEBP")
    files = dict.fromkeys(("small", "large", "email"), file.getvalue())
    picture = Picture.objects.create(hash="c" * 32, width=480, height=480, **files)
    WinePicture.objects.create(wine_id=wine_id, picture=picture, due_at=timezone.now())
