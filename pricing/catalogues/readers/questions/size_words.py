"""Finds a column that may have the bottle sizes in a merchant's own words: `Blle`, `Magnum` and `DBt`. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence

from pricing.catalogues.readers.cells.packs import try_read_packing
from pricing.catalogues.readers.cells.sizes import spell_out
from pricing.catalogues.readers.columns.layout import Layout
from pricing.catalogues.readers.columns.scanned_sheet import ScannedSheet
from pricing.catalogues.readers.options import ColumnKind
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.names.vocabulary import WordKind, list_terms
from pricing.names.wine_names import GRAPES
from pricing.tables.columns import Column
from pricing.tables.headers import read_name
from pricing.tables.kinds import SIZE, is_amount

MAX_WORDS = 12  # a column with more different texts has notes
KINDS_OF_WINE = (WordKind.COLOUR, WordKind.STYLE, WordKind.PLACE, WordKind.WINE, *GRAPES)


def find_size_words(column: Column, cells: Sequence[str], layout: Layout) -> list[str]:
    """Returns the few words of a column, beginning with those that are sizes. Returns [] if it gives no sizes."""
    if ColumnKind.SIZE in layout.places or column.kind not in ("", ColumnKind.CATEGORY):
        return []
    if read_name(column.name).has_word(SIZE.unless):  # “Serving size”
        return []
    words = list(dict.fromkeys(cells))
    if len(words) > MAX_WORDS:
        return []

    volumes = {word: _read_volume(word) for word in words}
    has_other_size = bool(set(volumes.values()) - {None, BOTTLE_ML})  # “Magnum”
    bottles = sum(volumes[cell] == BOTTLE_ML for cell in cells)
    has_word_among_bottles = len(cells) / 2 < bottles < len(cells)  # “DBt” among many “Blle”
    if has_other_size or has_word_among_bottles:
        return sorted(words, key=lambda word: volumes[word] is None)
    return []


def doubt_sizes(column: Column, sheet: ScannedSheet) -> Callable[[str], bool]:
    """Returns a test for the cells that may name another bottle than the standard one.

    An unknown word may, unless most rows have it, or it is a kind of wine: “DBt”, but not “Std” or “Red”.
    """
    [(commonest, _)] = Counter(sheet.values(column.place)).most_common(1)
    is_usual = sum(cells[column.place] == commonest for cells in sheet.product_cells()) > sheet.row_count / 2

    def may_be_other_size(cell: str) -> bool:
        if packing := try_read_packing(spell_out(column.size(cell))):
            return packing.size_ml != BOTTLE_ML
        if is_usual and cell == commonest:
            return False
        return not any(term.kind in KINDS_OF_WINE for term in list_terms(cell))

    return may_be_other_size


def _read_volume(word: str) -> int | None:
    """Returns the millilitres that a word such as “Magnum” stands for. A number or a case is no such word."""
    packing = None if is_amount(word) else try_read_packing(spell_out(word))
    return packing.size_ml if packing and packing.pack == 1 else None
