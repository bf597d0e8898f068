"""A sheet keeps a sample of each column, so that memory does not grow with its rows."""

import io

from pricing.catalogues.readers.columns import scanned_sheet
from pricing.catalogues.readers.columns.kinds import KINDS
from pricing.tables.sheets import read_sheets
from tests.helpers.catalogues.reading import LIMITS
from tests.helpers.catalogues.small_lists import lines, read_offers, with_columns


def sample(cells):
    data = io.BytesIO(lines(with_columns(f"Remark: {cells}")).encode())
    return sorted(scanned_sheet.ScannedSheet(next(read_sheets(data, kinds=KINDS, limits=LIMITS))).values(2))


def test_a_column_with_few_different_cells_keeps_their_proportions(monkeypatch):
    monkeypatch.setattr(scanned_sheet, "MAX_DIFFERENT_CELLS", 2)
    assert sample("new; new; rare") == ["new", "new", "rare"]


def test_a_column_with_many_different_cells_keeps_the_same_few_in_any_order(monkeypatch):
    monkeypatch.setattr(scanned_sheet, "MAX_DIFFERENT_CELLS", 2)
    monkeypatch.setattr(scanned_sheet, "ROWS_AT_ONCE", 1)
    few = sample("new; rare; fine; sold out; sold out")
    assert few == sample("sold out; sold out; fine; rare; new")
    assert (len(few), few.count("sold out")) == (2, 1)


def test_a_ditto_mark_repeats_the_cell_above_it_across_batches(monkeypatch):
    monkeypatch.setattr(scanned_sheet, "ROWS_AT_ONCE", 1)
    assert read_offers(lines(with_columns("Size: 150cl; ditto"))) == ["70 for 1500 ml"] * 2
