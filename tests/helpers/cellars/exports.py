"""CellarTracker's tables as its exports have them, typed small: tabs or commas, in any encoding."""

import csv
import io
from collections.abc import Sequence
from datetime import date

from winecellar.cellars.importing.read.bottle_details import Formats
from winecellar.cellars.importing.read.open_sheets import CellarFile
from winecellar.cellars.importing.read.read_file import read_file
from winecellar.cellars.importing.read.sheet_reader import CellarLimits

TODAY = date(2030, 5, 17)
INVENTORY = {
    "iWine": "11",
    "Barcode": "0100",
    "Location": "Cellar",
    "Bin": "(n/a)",
    "Size": "750ml",
    "Price": "20",
    "NativePrice": "18",
    "NativePriceCurrency": "EUR",
    "StoreName": "Unknown",
    "PurchaseDate": "5/25/2020",
    "BottleNote": "",
    "Vintage": "2016",
    "Wine": "Château Montrose",
    "Country": "France",
    "Region": "Bordeaux",
    "SubRegion": "Médoc",
    "Appellation": "St. Estèphe",
    "Producer": "Château Montrose",
    "Type": "Red",
    "WA": "18-19+",
    "BeginConsume": "2026",
    "EndConsume": "2050",
}
LIST = {
    "iWine": "11",
    "Quantity": "3",
    "Pending": "2",
    "Location": "Cellar",
    "Bin": "",
    "Size": "750ml",
    "Price": "18",
    "MyValue": "0",
    "Currency": "EUR",
    "Vintage": "2016",
    "Wine": "Château Montrose",
    "Locale": "France, Bordeaux, Médoc, St. Estèphe",
    "Type": "Red",
    "BeginConsume": "9999",
    "EndConsume": "9999",
    "UPC": "",
}
BOTTLES = {
    "BottleState": "1",
    "iWine": "11",
    "Vintage": "2016",
    "Wine": "Château Montrose",
    "Locale": "France, Bordeaux, Médoc, St. Estèphe",
    "Quantity": "1",
    "BottleSize": "750ml",
    "Location": "(n/a)",
    "Store": "Unknown",
    "PurchaseDate": "5/25/2020",
    "DeliveryDate": "5/25/2020",
    "BottleCost": "18",
    "BottleCostCurrency": "EUR",
}
PURCHASE = {
    "iWine": "11",
    "iPurchase": "900",
    "PurchaseDate": "5/25/2020",
    "Price": "20",
    "NativePrice": "18",
    "NativePriceCurrency": "EUR",
    "Quantity": "6",
    "Remaining": "3",
    "Delivered": "True",
    "Size": "750ml",
    "Vintage": "2016",
    "Wine": "Château Montrose",
    "Country": "France",
    "Region": "Bordeaux",
    "Appellation": "Unknown",
    "Type": "Red",
}
CONSUMED = {
    "iConsumed": "5",
    "iWine": "11",
    "Consumed": "5/1/2020",
    "Size": "750ml",
    "ShortType": "Drank",
    "NativePrice": "18",
    "NativePriceCurrency": "EUR",
    "iNote": "0",
    "ConsumptionNote": "",
    "Vintage": "2016",
    "Wine": "Château Montrose",
    "Country": "France",
    "Region": "Bordeaux",
    "Appellation": "St. Estèphe",
}
NOTES = {
    "iNote": "70",
    "iWine": "11",
    "Vintage": "2016",
    "Wine": "Château Montrose",
    "TastingDate": "5/1/2020",
    "Rating": "93",
    "TastingNotes": "Superb &amp; long",
}

Row = dict[str, str]


def text(like: Row, rows: Sequence[Row], *, delimiter: str = "\t") -> str:
    """A file with the columns of `like`; each row says what differs from it."""
    out = io.StringIO()
    quoting = csv.QUOTE_NONE if delimiter == "\t" else csv.QUOTE_MINIMAL
    writer = csv.DictWriter(out, list(like), delimiter=delimiter, quoting=quoting, quotechar=None if quoting else '"')
    writer.writeheader()
    writer.writerows({**like, **row} for row in rows)
    return out.getvalue()


def tabs(like: Row, *rows: Row) -> bytes:
    """As the web query sends it: UTF-8, no line end after the last row."""
    return text(like, rows).rstrip("\r\n").encode()


def browser(like: Row, *rows: Row) -> bytes:
    """As a browser saves it: CSV in Windows-1252."""
    return text(like, rows, delimiter=",").encode("cp1252")


def inventory(*barcodes: str, **fields: str) -> bytes:
    return tabs(INVENTORY, *({"Barcode": barcode, **fields} for barcode in barcodes))


def read(content, *, encoding="", sheets=None, max_bottles=100_000, max_mean=60, **formats):
    file = CellarFile(content, encoding=encoding, sheets=sheets or {})
    return read_file(file, Formats(TODAY, **formats), CellarLimits(max_bottles, 1_200, max_mean, 10**7))
