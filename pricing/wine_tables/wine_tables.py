"""Adds the wines of a simple table to the catalogue: CSV or a workbook with a name, a producer and a vintage.

starter_wines.csv is such a table of well-known wines, which an empty site can begin with. It is our own list.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from itertools import islice
from typing import BinaryIO

from django.db import transaction

from pricing import labels
from pricing.catalogues.readers.options import ColumnKind
from pricing.listings.identifying import identify, wine_store
from pricing.models import Merchant
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.names.details import NON_VINTAGE, UnclearVintageError, read_vintage
from pricing.names.listed import ListingDetails, read_listing
from pricing.names.matching import FoundWine, KnownWine, SoughtWine, describe_listing, find_wine
from pricing.names.products import is_wine
from pricing.names.well_known_wines import STARTER_FILE
from pricing.wine_tables.wine_table_rows import TableRow, read_table

ROWS_AT_ONCE = 1_000
MAX_COUNTRY, MAX_REGION = 80, 120  # characters, as in the table of wines
_SEVERAL = re.compile(r"[\s,;/]+")


@dataclass
class TableResult:
    """The result of an import. `wine_ids` has added and existing wines; `problems` lists what was skipped.

    `notes` say how the sheets and columns were read.
    """

    added: int = 0
    known: int = 0
    wine_ids: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)


def add_starter_wines(*, now: datetime) -> TableResult:
    with STARTER_FILE.open("rb") as stream:
        return add_table(stream, now=now)


def add_table(stream: BinaryIO, *, now: datetime, columns: Mapping[str, str] | None = None) -> TableResult:
    """Adds the wines that do not exist yet. For `columns`, see read_table. Raises UnreadableFileError."""
    table = read_table(stream, columns)
    result, rows = TableResult(problems=table.problems, notes=table.notes), iter(table.rows)
    while chunk := list(islice(rows, ROWS_AT_ONCE)):
        with transaction.atomic():
            _add_rows(chunk, result, now)
    return result


def _add_rows(rows: list[tuple[str, TableRow]], result: TableResult, now: datetime) -> None:
    """Adds the wines of some rows. Like one shop's products, rows with different names are different wines."""
    products = []
    for line, row in rows:
        for year in _split_years(row):
            listed = _read(row, year)
            if problem := _find_problem(listed, year):
                result.problems.append(f"{line}: {problem}")
            else:
                result.problems += [f"{line}: {each}" for each in _invalid_codes(row, listed)]
                described = describe_listing(listed, shop="", default_size_ml=BOTTLE_ML)
                products.append(
                    (line, row, SoughtWine(replace(described, vintage=listed.vintage or NON_VINTAGE), line))
                )
    identify.lock()
    identifier = identify.Identifier(Merchant(), now=now)
    descriptions = [product.description for *_, product in products]
    # A name that tells too little for a match is still known by its ID.
    identifier.known.load_near(descriptions, wine_ids=[wine_store.make_id(each, "") for each in descriptions])
    wines = []
    for line, row, product in products:
        wine = identifier.known.by_id.get(wine_store.make_id(product.description, ""))
        finding = FoundWine(wine) if wine else find_wine(product, identifier.known.near(product.description))
        if finding.wine and finding.wine.is_retired:
            result.problems.append(f"{line}: {labels.WINE_RETIRED}")
            continue
        wine = finding.wine or _add_wine(identifier, row, product, finding)
        identifier.known.by_id[wine.id] = wine
        wine.shop_names[product.source_id] = product.description.name
        wines.append(wine)
    wine_store.save_wines(identifier.changes)
    wine_store.remember(identifier.changes, now=now)
    result.added += len(identifier.changes.new_wines)
    result.known += len(wines) - len(identifier.changes.new_wines)
    result.wine_ids += [wine.id for wine in wines]


def _find_problem(listed: ListingDetails, year: str) -> str:
    try:
        read_vintage(year)
    except UnclearVintageError as error:
        return f"vintage: {error}"
    if listed.packing and listed.packing.pack > 1:
        return labels.ONLY_SINGLE_BOTTLES
    return listed.unclear or (
        labels.NOT_A_WINE if is_wine(listed) is False else "" if listed.name else labels.NAME_MISSING
    )


def _invalid_codes(row: TableRow, listed: ListingDetails) -> Iterator[str]:
    for kind, name, valid in ((ColumnKind.GTIN, "bar code", listed.gtin), (ColumnKind.LWIN, "LWIN", listed.lwin)):
        if kind in row and not valid:
            yield f"“{row[kind][:20]}” is not a valid {name}, so the wine has none."


def _add_wine(identifier: identify.Identifier, row: TableRow, product: SoughtWine, finding: FoundWine) -> KnownWine:
    """Plans a new wine, with the origin as the table has it."""
    family = identifier.find_family(product)
    facts = identify.name_new_wine(product.description, family)
    country = row.get(ColumnKind.COUNTRY, "")[:MAX_COUNTRY] or facts.country
    region = (row.get(ColumnKind.APPELLATION) or row.get(ColumnKind.REGION, ""))[:MAX_REGION] or facts.region
    return identifier.add_wine(product, finding, family, replace(facts, country=country, region=region))


def _split_years(row: TableRow) -> list[str]:
    """Returns the vintages of a row, which may have several: “2018 2019”."""
    text = row.get(ColumnKind.VINTAGE, "")
    years = _SEVERAL.split(text)
    return years if all(year.isdigit() for year in years) else [text]


def _read(row: TableRow, year: str) -> ListingDetails:
    return read_listing(
        row[ColumnKind.TITLE],
        size=row.get(ColumnKind.SIZE, ""),
        vintage=year,
        is_vintage_selected=True,
        gtin=row.get(ColumnKind.GTIN, ""),
        lwin=row.get(ColumnKind.LWIN, ""),
        producer=row.get(ColumnKind.PRODUCER, ""),
        category=row.get(ColumnKind.CATEGORY, ""),
    )
