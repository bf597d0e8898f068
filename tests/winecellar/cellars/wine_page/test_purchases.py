"""“My bottles” states a window once per vintage and a value once per bottling, and again where they differ."""

from winecellar.cellars.models import Bottle
from winecellar.cellars.value_sources import Source
from winecellar.cellars.wine_page.purchases import PurchaseLine, ShownValue, leave_out_repeats


def line(vintage, window, amount, *, heading=None, source=Source.IMPORTED):
    return PurchaseLine(Bottle(vintage=vintage), heading, window, ShownValue(amount, source, "", ""))


def test_a_line_has_only_what_differs():
    lines = [
        line(2018, "early", 100, heading="75 cl"),
        line(2018, "early", 100),
        line(2018, "ready", 120),
        line(2018, "early", 80, source=Source.PAID),
        line(2018, "early", 100, heading="magnum"),
        line(2016, "early", 100, heading="75 cl"),
    ]
    assert [(each.window, each.value and each.value.amount) for each in leave_out_repeats(lines)] == [
        ("early", 100),
        (None, None),
        ("ready", 120),
        (None, None),
        (None, 100),
        ("early", 100),
    ]
