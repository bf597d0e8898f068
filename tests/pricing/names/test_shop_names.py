"""A shop's own name is not the producer of its wines, nor part of their names. The pairs are model-labelled."""

import pytest

from pricing.names.shop_names import find_shop_ending, is_producer


@pytest.mark.parametrize(
    ("brand", "shop"),
    [
        ("Corner Cellars", "Corner Cellars"),
        ("Corner Cellars", "cornercellars"),
        ("Corner WBS", "Corner"),
        ("Corner WBS", "Corner Wine, Beer & Spirits"),
        ("Corner Cellars Brooklyn", "The Corner Cellars"),
        ("Hollin Bros", "Hollin Bros & Marsh"),
        ("Weinhaus Lindner GmbH", "Weinhaus Lindner"),
        ("Cave du Quai", "La Cave du Quai"),
        ("Wine Chateau", "Wine Chateau"),
        ("Hollin Imports", "Corner Cellars"),
    ],
)
def test_the_name_of_the_shop_or_of_an_importer_is_no_producer(brand, shop):
    assert not is_producer(brand, shop=shop)


@pytest.mark.parametrize(
    ("brand", "shop"),
    [
        ("Corner Stone", "Corner Cellars"),
        ("Marsh", "Hollin Bros & Marsh"),
        ("Saint Aubry", "Saint"),
        ("Wine & Soul", "wine"),
        ("Weingut Lindner", "Weingut Lindner"),
        ("Bodegas Aldana", "bodegasaldana"),
        ("Hollin", ""),
    ],
)
def test_another_name_or_an_estate_with_its_own_shop_is_a_producer(brand, shop):
    assert is_producer(brand, shop=shop)


@pytest.mark.parametrize(
    ("title", "shop", "ending"),
    [
        ("Hollin Syrah 2020 — Corner Bottle Shop", "Corner Bottle Shop", " — Corner Bottle Shop"),
        ("Hollin - Syrah|Corner Cellars", "cornercellars", "|Corner Cellars"),
        ("Hollin Syrah - The Cork & Cask - Magnum", "www.corkandcask.example", " - The Cork & Cask"),
        ("Hollin Syrah - Corner | Fine wines", "Corner | Fine wines", " - Corner | Fine wines"),
        ("Hollin Syrah · corner.example", "Corner -", " · corner.example"),
        ("Chablis 2020 | Corner Store", "Corner Store", " | Corner Store"),
        ("Solenne Syrah - Hollin", "Hollin Wine Shop", ""),
        ("Hollin Syrah Corner Cellars", "Corner Cellars", ""),
        ("Rivetto - Barolo", "barolo.example", ""),
        ("Sonnenberg Riesling — Weingut Lindner", "Weingut Lindner", ""),
        ("Chardonnay Reserve 2020 — Hollin Cellars", "Hollin Cellars", ""),
        ("Hollin Syrah - ", "", ""),
    ],
)
def test_the_shops_name_is_found_in_a_title_unless_it_may_be_the_wines(title, shop, ending):
    assert find_shop_ending(title, shops=[shop]) == ending


def test_a_wine_with_another_producer_is_not_the_shops_own():
    assert find_shop_ending("Chablis | Corner Cellars", shops=["Corner Cellars"], producer="Duval")
