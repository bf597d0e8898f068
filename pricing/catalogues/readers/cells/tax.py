"""Reads cells about tax, and combines them with what a column's name, a section or a title says. Pure."""

from __future__ import annotations

from functools import lru_cache

from pricing.catalogues.readers.cells.availability import NO, YES
from pricing.constants import TAX_EXCLUDED, TAX_INCLUDED
from pricing.names.stated_terms import NO_TERMS, StatedTerms, split_terms
from pricing.tables.headers import normalize_name
from pricing.terms import Basis

_SHORT = {
    **dict.fromkeys(("i", "inc", "incl", "inkl", "included", "inclusive", "inklusive", "inclus"), TAX_INCLUDED),
    **dict.fromkeys(("inclusa", "incluso", "incluido", "inclusief", "compresa", "comprise", "enthalten"), TAX_INCLUDED),
    **dict.fromkeys(("e", "ex", "exc", "excl", "exkl", "ekskl", "zzgl", "excluded", "exclusive"), TAX_EXCLUDED),
    **dict.fromkeys(("exklusive", "esclusa", "excluido", "exclusief", "not included"), TAX_EXCLUDED),
    **dict.fromkeys(("en sus", "non comprise", "nicht enthalten"), TAX_EXCLUDED),
}
_OPPOSITE = {TAX_INCLUDED: TAX_EXCLUDED, TAX_EXCLUDED: TAX_INCLUDED}


@lru_cache(maxsize=500)
def read_tax_cell(cell: str, of_column: StatedTerms) -> StatedTerms:
    """Reads “Ex. tax”, “IB” or “incl.”, or a yes or no in a column whose name has terms: “VAT included”."""
    word = normalize_name(cell)
    if word in YES:
        return of_column
    if word in NO:
        return StatedTerms(tax="" if of_column.basis else _OPPOSITE.get(of_column.tax, ""))
    return StatedTerms(tax=_SHORT[word]) if word in _SHORT else split_terms(cell)[0]


@lru_cache(maxsize=500)
def override(general: StatedTerms, specific: StatedTerms) -> StatedTerms:
    """Combines terms. A wine that includes tax is not in bond, whatever the title of its list says."""
    if specific == NO_TERMS:
        return general
    is_cleared = specific.tax == TAX_INCLUDED and general.basis is Basis.IN_BOND
    basis = specific.basis or (Basis.ORDINARY if is_cleared else general.basis)
    return StatedTerms(basis, specific.tax or general.tax, specific.gift_box or general.gift_box)


@lru_cache(maxsize=50)
def to_fields(terms: StatedTerms) -> tuple[str, str]:
    """Returns the `tax` and the `terms` of a RawRow."""
    return terms.tax, terms._replace(tax="").words
