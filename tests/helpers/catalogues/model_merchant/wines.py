"""Lists the wines that the model merchant sells."""

from decimal import Decimal
from typing import NamedTuple


class Stock(NamedTuple):
    """A wine on sale. `vintage` is None for a non-vintage wine, and `count` is the bottles in its case."""

    name: str
    vintage: int | None
    size_ml: int
    count: int
    bottle_price: Decimal


# Each list has these. Standard bottles show the unit of a column.
BOTTLES = (
    Stock("Château Lestage Listrac", 2016, 750, 12, Decimal("62.00")),
    Stock("Hollin Barolo", 2010, 750, 6, Decimal("148.50")),
    Stock("Marten Rioja Reserva", 2018, 750, 12, Decimal("19.90")),
    Stock("Falk Riesling", 2021, 750, 6, Decimal("24.25")),
)
OTHER_SIZES = (
    Stock("Hollin Barolo", 2010, 1_500, 3, Decimal("310.00")),
    Stock("Château Ambrecourt Sauternes", 2009, 375, 24, Decimal("48.00")),
    Stock("Château Lestage Listrac", 2015, 1_500, 1, Decimal("139.50")),
)
# Without a unit, each of these numbers could mean another size too.
RARE_SIZES = (
    Stock("Rivetto Vin Santo", 2012, 500, 6, Decimal("35.75")),
    Stock("Aldana Malbec", 2017, 3_000, 1, Decimal("260.00")),
    Stock("Ferrand Hermitage", 2018, 5_000, 1, Decimal("640.00")),
    Stock("Ferrand Cornas", 2019, 6_000, 1, Decimal("815.00")),
    Stock("Château Brovane Pauillac", 2016, 15_000, 1, Decimal("2450.00")),
)
# By the unit of a column: sizes that somebody has typed without a unit, one in millilitres and one in centilitres.
WITHOUT_UNITS = {
    "cl": {
        "375": Stock("Château Ambrecourt Sauternes", 2011, 375, 24, Decimal("44.00")),
        "300": Stock("Aldana Malbec", 2015, 3_000, 1, Decimal("280.00")),
    },
    "ml": {
        "1500": Stock("Marten Rioja Reserva", 2015, 1_500, 3, Decimal("46.00")),
        "75": Stock("Aldana Malbec", 2015, 750, 6, Decimal("58.00")),
    },
    "l": {},
}
# The same for a long list without any units. Among centilitres, the Tokaji looks like five litres.
STRAYS = {
    "cl": {
        "375": Stock("Château Ambrecourt Sauternes", 2011, 375, 1, Decimal("44.00")),
        "500": Stock("Halmos Tokaji Aszu", 2017, 500, 1, Decimal("45.00")),
        "300": Stock("Kurano Plum Wine", None, 300, 1, Decimal("12.00")),
    },
    "ml": {"75": Stock("Aldana Malbec", 2015, 750, 1, Decimal("58.00"))},
    "l": {"375": Stock("Château Ambrecourt Sauternes", 2011, 375, 1, Decimal("44.00"))},
}
TWO_SIZES = ("500", "1500")  # numbers that are a bottle both in millilitres and in centilitres
WITHOUT_USUAL_UNIT = ("300", "600")  # the same, but only their column can tell their unit
# These make a list long.
OLD_VINTAGES = tuple(Stock("Marten Rioja Gran Reserva", year, 750, 1, Decimal("85.00")) for year in range(1970, 2010))
BOXES = ("({}er Holzkiste)", "(OWC {})", "(Case of {})", "({}-bottle pack)")
# Two releases are two wines.
RELEASES = {
    2012: Stock("Duval Champagne Brut", None, 750, 6, Decimal("72.00")),
    2024: Stock("Duval Champagne Brut", None, 750, 6, Decimal("48.00")),
}
RELEASE_REMARKS = ("({} Release)", "{} Release", "Release {}", "(Release {})", "(Disgorged {})")
# The manual names the first two. The others count only beside a column for the vintage.
KNOWN_REMARKS = ("(2024 release)", "(Disgorged Apr 2022)")
OTHER_REMARKS = ("(Late Release 2022)", "(Ex Chateau 2023)", "(2022 Disgorged)", "[Dispo Mai 2025]", "(mise 2023)")
