"""Makes price lists whose rows share their names and differ in one other cell."""

import random

NAMES = ("Napa Valley", "Clos Hasenberg", "Quarry Road", "Reserve", "Riesling", "Barolo", "Château Essai")
DETAILS = {
    "Brand": ("Redgum", "Bluegum", "Stringybark"),
    "Appellation": ("Volnay", "Pommard", "Sonoma Coast", "Coteaux de Nullepart"),
    "Grape": ("Merlot", "Cabernet Sauvignon", "Pinot Gris", "Obaideh"),
    "Cru": ("Brunate", "Cannubi", "Premier Cru", "Spätlese"),
}
PRODUCERS = ("Hollin", "Marten", "Falk", "Morel")


def make_list(chance: random.Random, *, ids: str) -> tuple[str, list[str]]:
    """Returns the header and the rows, each with a price of its own at its end. `ids`: unique, repeated or none."""
    columns = chance.sample(sorted(DETAILS), chance.randint(1, 3))
    rows = []
    for producer in PRODUCERS:
        name, varied = chance.choice(NAMES), chance.choice(columns)
        cells = {column: chance.choice(("", *DETAILS[column])) for column in columns}
        for cell in chance.sample(DETAILS[varied], chance.randint(1, 3)):
            sku = {"unique": [f"sku-{len(rows)}"], "repeated": [f"sku-{producer}"], "none": []}[ids]
            details = (cells | {varied: cell}).values()
            rows.append(";".join([*sku, producer, name, *details, "Pacific", "2019", str(50 + len(rows))]))
    head = [*(() if ids == "none" else ("SKU",)), "Producer", "Wine", *columns, "Region", "Vintage", "Price"]
    return ";".join(head), rows


def thin_out(chance: random.Random, rows: list[str]) -> list[str]:
    """Returns about half of the rows, in another order."""
    return chance.sample(rows, len(rows) // 2 + 1)
