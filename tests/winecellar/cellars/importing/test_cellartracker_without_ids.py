"""CellarTracker's users choose the columns of an export, and often leave out `iWine`."""

from datetime import date

import pytest

from alerts.models import Alert
from tests.helpers.cellars.household.cast import accept, get, post, upload
from tests.helpers.cellars.my_wines.cast import note, page_of
from winecellar.cellars.importing.plan import cellar_limits
from winecellar.cellars.importing.read import programs
from winecellar.cellars.importing.read.bottle_details import Formats
from winecellar.cellars.importing.read.open_sheets import CellarFile
from winecellar.cellars.importing.read.read_file import read_file
from winecellar.cellars.models import Bottle, Consumption

RIESLING = "Hollin Gullfeather Riesling Spätlese"
MY_CELLAR = f"""Color,Category,Size,Currency,Value,Price,Quantity,Vintage,Wine,Locale,Producer,Varietal,Region
White,Dry,750ml,USD,45,38,2,2021,{RIESLING},"Germany, Nahe",Hollin,Riesling,Nahe
Rosé,Sparkling,750ml,USD,70,62,3,1001,Zwirbel Rosé,"France, Champagne",Zwirbel,Pinot Noir,Champagne
White,Sweet/Dessert,375ml,USD,35,30,2,2015,Château Zwirbel,"France, Bordeaux, Barsac",Zwirbel,Sémillon,Bordeaux
Red,Fortified,750ml,USD,80,60,1,2011,Quillfeather Vintage,"Portugal, Douro",Quillfeather,Port Blend,Douro
"""
CONSUMED = f"""Color,Category,Consumed,Vintage,Wine,Locale,Varietal
White,Dry,5/21/2024,2021,{RIESLING},"Germany, Nahe",Riesling
"""


def test_names_stay_and_wines_keep_their_style():
    parsed = read_file(
        CellarFile(MY_CELLAR.encode(), "My Cellar.csv", "", {}), Formats(date(2026, 3, 14)), cellar_limits()
    )
    assert [(lot.details.name, lot.details.colour, lot.details.region) for lot in parsed.lots] == [
        (RIESLING, "white", "Nahe"),
        ("Zwirbel Rosé", "sparkling", "Champagne"),
        ("Château Zwirbel", "sweet", "Barsac, Bordeaux"),
        ("Quillfeather Vintage", "fortified", "Douro"),
    ]
    assert parsed.questions == []


@pytest.mark.parametrize(
    ("header", "is_recognised"),
    [
        ("Vintage,Wine,BeginConsume,EndConsume", True),
        ("Color,Category,TotalQuantity,Quantity,Pending,Vintage,Wine", True),
        ("Wine,MasterVarietal", True),
        ("Wine,Varietal,Color,Category,Bottles,Rack", False),
        ("Vino,Locale,Varietal", False),
    ],
)
def test_only_its_own_headers_give_it_away(header, is_recognised):
    program, _ = programs.find_program(header.split(","))
    assert (program is programs.CELLARTRACKER) == is_recognised


def import_as_any_table(client, content):
    """Leaves what an import stored that did not recognise the file."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(programs, "CELLARTRACKER", programs.ANY_PROGRAM)
        accept(client, upload(client, content, "My Cellar.csv"))
    Bottle.objects.filter(colour__in=("sweet", "sparkling", "fortified")).update(colour="white")
    return Bottle.objects.get(name=f"{RIESLING} Dry")


@pytest.mark.expensive
def test_importing_again_mends_names_and_colours_and_doubles_nothing(alice):
    misnamed = import_as_any_table(alice, MY_CELLAR)
    note("Slate", name=misnamed.name, producer="Hollin")
    post(alice, page_of(misnamed), any_vintage="yes")
    again = accept(alice, upload(alice, MY_CELLAR, "My Cellar.csv"))
    assert list(Bottle.objects.order_by("pk").values_list("name", "colour", "quantity")) == [
        (RIESLING, "white", 2),
        ("Zwirbel Rosé", "sparkling", 3),
        ("Château Zwirbel", "sweet", 2),
        ("Quillfeather Vintage", "fortified", 1),
    ]
    assert "Slate" in get(alice, page_of(misnamed))
    assert Alert.objects.get().saved_search.wish.name == RIESLING
    post(alice, f"{again}/undo")
    assert {row.name for row in (Bottle.objects.get(pk=misnamed.pk), Consumption.objects.get())} == {misnamed.name}


@pytest.mark.slow
def test_a_drunk_bottle_that_was_misnamed_is_not_drunk_twice(alice):
    import_as_any_table(alice, CONSUMED)
    accept(alice, upload(alice, CONSUMED))
    assert (Bottle.objects.count(), Consumption.objects.count()) == (1, 1)
