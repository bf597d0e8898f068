"""The merchant's guide agrees with the readers about columns, words and limits."""

import re

import pytest
from django.conf import settings

from pricing.catalogues.importing.importer import MAX_ROWS_OF_NAME
from pricing.catalogues.readers.building.unclear_cases import MAX_FEW_CASES, ROWS_PER_CASE
from pricing.catalogues.readers.cells.availability import AVAILABLE_WORDS, UNAVAILABLE_WORDS
from pricing.catalogues.readers.columns.kinds import PRICE_KINDS
from pricing.catalogues.readers.product_lists.wine_searcher import WINE_SEARCHER_ORDER
from pricing.catalogues.readers.rows import MAX_ID_LENGTH
from pricing.tables.decoding import ENCODINGS
from pricing.tables.limits import MAX_COLUMNS, MAX_HEADER_LINE, MAX_SHEETS
from pricing.text import fold
from tests.helpers.catalogues.reading import take

GUIDE = "\n".join(page.read_text() for page in sorted((settings.BASE_DIR / "docs/merchants").glob("price-list*.md")))


@pytest.mark.expensive
def test_the_column_names_in_the_guide_are_recognized():
    table = GUIDE.partition("| field | some of its names |")[2].partition("\n\n")[0]
    names = {field: re.findall(r"`([^`]+)`", cell) for field, cell in re.findall(r"^\| (\w+) \| (.*) \|$", table, re.M)}
    assert {"title", "price", "size"} <= names.keys()
    for field, examples in names.items():
        for name in examples:
            cell = {"tax": "ex VAT", "wine_id": "wn_1", "published": "draft"}.get(field, "12")
            [sheet] = take(f"{name},{'deeplink' if field in PRICE_KINDS else 'prijs'},lwin7\n{cell},,\n").sheets
            assert sheet.columns[0].used_as == field, name


def test_the_guide_has_the_limits_and_encodings():
    for text in (
        f"at most {settings.CATALOGUE_MAX_TEXT_BYTES:,} bytes and {settings.CATALOGUE_MAX_ROWS:,} rows",
        f"at most {settings.CATALOGUE_MAX_INFLATION} times as long as packed",
        f"at most {MAX_COLUMNS} columns, and a workbook {MAX_SHEETS} sheets",
        f"At most {MAX_ROWS_OF_NAME:,} rows may have the same name",
        f"at most {MAX_FEW_CASES} rows, and one row in {ROWS_PER_CASE}",
        f"Up to {MAX_HEADER_LINE} lines",
        f"at most {MAX_ID_LENGTH} characters",
        f"`{WINE_SEARCHER_ORDER}`",
        *(f"`{encoding}`" for encoding in ENCODINGS),
    ):
        assert text in GUIDE.replace("\n", " "), text


def test_the_guides_words_for_availability_are_supported():
    [item] = re.findall(r"^- \*\*availability\*\*(.*?)\n-? ?\n?(?=\n|- )", GUIDE, re.MULTILINE | re.DOTALL)
    words = {fold(word) for word in re.findall(r"`([^`]+)`", item)}
    assert len(words) >= 10
    assert words <= AVAILABLE_WORDS | UNAVAILABLE_WORDS
