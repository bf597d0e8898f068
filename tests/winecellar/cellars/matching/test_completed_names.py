"""A bottle finds its wine under the name that a price list makes of the same cells."""

import pytest

from pricing.models import Merchant
from tests.helpers.catalogues.importing import taken
from tests.helpers.cellars.links import appears, edited, imported, state, typed
from winecellar.cellars.models import Bottle

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
NAPA = {"producer": "Hollin", "region": "Napa Valley", "country": "USA"}


@pytest.mark.expensive
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(
    ("column", "name", "mine", "other"),
    [
        ("Grape", "Napa Valley", "Merlot", "Chardonnay"),
        ("Appellation", "Vieilles Vignes", "Pommard", "Volnay"),
        ("Prädikat", "Sonnenuhr Riesling", "Spätlese", "Kabinett"),
    ],
)
def test_one_row_of_a_price_list_is_its_wine_in_a_cellar(column, name, mine, other):
    header = f"Producer,Wine,{column},Vintage,Size,Quantity,Price"
    rows = [f"Hollin,{name},{detail},2019,75cl,3,$90.00" for detail in (mine, other)]
    shop = Merchant.objects.create(id="mch_shop", name="Shop", currency="USD", adds_wines=True)
    taken(shop, "\n".join([header, *rows]).encode())
    imported(rows[0], header=header)
    assert mine in Bottle.objects.get().wine.name

    Bottle.objects.update(name=f"Hollin {name}")
    imported(rows[0], header=header)
    assert list(Bottle.objects.values_list("name", "quantity")) == [(f"Hollin {name}", 3)]


def test_a_wine_of_another_grape_is_no_guess():
    white = appears(name="Hollin Napa Valley Chardonnay", colour="white", **NAPA)
    row = typed("Hollin Napa Valley", grapes="Merlot")
    assert state(row) == (None, None)
    red = appears("1", name="Hollin Napa Valley Merlot", **NAPA)
    assert (state(row), row.name) == ((red, None), "Hollin Napa Valley")
    assert state(edited(row, grapes="Chardonnay")) == (white, None)


def test_a_shop_need_not_name_the_grape_or_the_place():
    listed = appears(name="Hollin Gullfeather", **NAPA)
    assert typed("Hollin Gullfeather", grapes="Merlot", region="Oakville, Napa Valley").wine == listed
