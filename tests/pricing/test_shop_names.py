"""A shop's own name is not the producer of its wines. The pairs are model-labelled."""

import pytest

from pricing.names.shop_names import is_producer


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
