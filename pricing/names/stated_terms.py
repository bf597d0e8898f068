"""Reads the terms of a price in a shop's own words: tax, in bond, en primeur, gift box. Pure.

>>> stated, rest = split_title("Château Montrose 2016 (In Bond)")
>>> stated.basis.value, stated.tax, rest
('in_bond', 'excluded', 'Château Montrose 2016')

The number of bottles in a case is read by bottle_sizes.py.
"""

from __future__ import annotations

import re
import unicodedata
from functools import lru_cache
from typing import NamedTuple

from pricing.constants import TAX_EXCLUDED, TAX_INCLUDED, TAX_UNKNOWN
from pricing.names.spans import Span, fold_in_place, remove
from pricing.terms import Basis


class StatedTerms(NamedTuple):
    """The terms that a text names. `tax` is one of constants.TAXES or "". The `basis` is never EX_VAT."""

    basis: Basis = Basis.ORDINARY
    tax: str = TAX_UNKNOWN
    gift_box: bool = False

    @property
    def words(self) -> str:
        """Returns words that `split_title` reads as these terms, wherever they stand."""
        basis = {Basis.IN_BOND: "In Bond", Basis.EN_PRIMEUR: "En Primeur"}.get(self.basis, "")
        tax = {TAX_INCLUDED: "incl. VAT", TAX_EXCLUDED: "ex VAT"}.get(self.tax, "") * (self.basis != Basis.IN_BOND)
        return " ".join(filter(None, (basis, tax, "Gift Box" * self.gift_box)))


NO_TERMS = StatedTerms()

# The patterns are for normalized text: lower case, without accents, and with spaces for hyphens.
_RATE = r"(?:\s*(?:@\s*|al?\s+)?[0-9]{1,2}(?:[.,][0-9])?\s*%)?"
_VAT = (
    r"(?:v\.?a\.?t|(?:sales\s+)?tax(?:es)?|gst|(?:ges(?:etzl)?\.?\s*|gesetzlicher?\s+)?(?:mwst|ust|mehrwertsteuer)"
    r"|umsatzsteuer|t\.?v\.?a|i\.?v\.?a|impuestos|tasse|b\.?t\.?w|moms|m\.?v\.?a|alv|vsk)\.?"
)
_DUTY = r"(?:(?:uk\s+)?(?:excise\s+)?duty|duties|accijns|accise)"
_AND = r"\s*(?:and|&|\+|/|,|en|e)\s*"
_TAXES = rf"(?:{_DUTY}{_AND})?{_RATE}\s*{_VAT}{_RATE}(?:{_AND}{_DUTY})?"
_WITH = r"(?:in[ck]l?\.?|including|includes?|in[ck]lusi(?:ve|ef)|with|mit|avec|con|met|med|m/|sis\.?|sisaltaa)"
_WITHOUT = (
    r"(?:ex(?:[ck]l?)?\.?|ekskl\.?|excluding|excludes?|e(?:x[ck]|ksk)lusi(?:ve|ef)|without|before|plus|\+|zzgl\.?"
    r"|zuzuglich|ohne|hors|sans|senza|oltre|piu|sin|mas|zonder|utan|uden|uten|u/|ilman)"
)
_INCLUDED = r"(?:in[ck]l?\.?|included|inclusive|paid|inclus[aeo]?s?|comprises?|compres[ae]|incluid[ao]s?|inbegrepen)"
_EXCLUDED = (
    rf"(?:ex[ck]l?\.?|excluded|exclusive|extra|escl\.?|esclus[ae]|excluid[ao]s?|tillkommer|(?:not|non?)\s+{_INCLUDED})"
)
_BOX = (
    r"(?:(?:wooden\s+)?(?:gift|presentation)\s*(?:box(?:ed)?|pack|carton|tin|tube|case|wrapped)"
    r"|geschenk\s*(?:box|karton|(?:ver)?packung|verpakking|doos|dose|hulle|kiste?)|cadeau\s*(?:verpakking|doos|box)"
    r"|(?:coffret|etui)(?:\s+(?:cadeau|bois))?|boite\s+cadeau|astucci(?:o|at[ao])|(?:confezione|scatola)\s+regalo"
    r"|estuch(?:e|ad[ao])(?:\s+(?:de\s+)?regalo)?|caja\s+(?:de\s+)?regalo|present(?:forpackning|kartong|ask|lada)"
    r"|gave(?:eske|aske|pakning)|lahja(?:pakkau(?:s|ksessa)|laatikko))"
)
_NO_BOX = r"(?:no|without|ohne|sans|senza|sin|zonder|utan|uden|uten|ilman)"
_IN_BOX = r"(?:(?:in|im|with|mit|en|avec|sous|con|met|med|i|\+)\s+(?:(?:an?|der|son)\s+)?|w/\s*)?"
# A box of several bottles is a case.
_NO_COUNT = r"(?!\s*(?:of|de|da|di|von|with)?\s*[0-9]{1,2}(?![0-9.,]|\s*(?:cl|l)\b))"
# The first that matches counts, so a negation comes before what it negates.
_PHRASES = {
    "no_box": rf"{_NO_BOX}\s+{_BOX}",
    "gift_box": rf"{_IN_BOX}{_BOX}{_NO_COUNT}",
    "in_bond": rf"(?<!bottled\s)(?:in|under)\s*bond|{_WITHOUT}\s*{_DUTY}(?:{_AND}{_VAT})?"
    rf"|{_DUTY}\s+(?:unpaid|suspended)|sous\s+douane|(?:en\s+)?suspension\s+de\s+droits"
    r"|unverzollt|(?:im\s+|ab\s+)?zoll(?:frei)?lager",
    "excluded": rf"{_WITHOUT}(?:\s+of)?\s*{_TAXES}|{_TAXES}\s*{_EXCLUDED}|hors\s+taxes?|alv\.?\s*0\s*%|veroton",
    "included": rf"{_WITH}(?:\s+of)?\s*{_TAXES}|{_TAXES}\s*{_INCLUDED}|toutes\s+taxes\s+comprises|t\.?t\.?c\.?|tvac",
    "duty_paid": rf"{_DUTY}\s*paid|droits\s+acquittes|verzollt",
    "en_primeur": r"(?:(?:vente|venta)\s+)?(?:en|in)\s*primeurs?|(?:in\s+)?subskription(?:spreis|swein)?"
    r"|primeurs?|(?:en\s+)?souscription|voorinschrijving|a\s+la\s+avanzada"
    r"|(?:wine|bordeaux)\s+futures|futures\s+(?:pre\s*)?(?:sale|order|arrival|offer)|futures(?=[^()]{0,50}\))",
}
# These also occur in names: DP is Dom Pérignon, and Bond a winery.
_SHORT = {
    "in_bond": r"i\.?b\.?|bond(?:ed)?",
    "excluded": r"h\.?t\.?|htva|hors\s+tva|nett?o?(?:preis|prijs|pris)?|exw|ex\s*(?:works|cellars?)",
    "included": r"gross|brutt?o(?:preis|prijs|pris)?",
    "duty_paid": r"d\.?p\.?",
    "en_primeur": r"e\.?p\.?|futures",
    "gift_box": r"g[bp]|boxed|gift",
}
_SHORT_IN_TITLES = {
    "in_bond": r"i\.?b\.?",
    "excluded": r"h\.?t\.?|htva|netto",
    "included": r"brutto",
    "duty_paid": r"d\.?p\.?",
    "en_primeur": r"futures",
    "gift_box": r"g[bp]|boxed",
}
# A primeur from these places is a young wine on the shelf.
_NEW_WINE = re.compile(
    r"\b(?:beaujolais|nouveau|novello|gamay|gaillac|touraine|muscadet|ventoux|catalan|cotes?\sdu\srhone|igp|pays|vin\sp)"
)
# Most titles have none of these, and a search for them is ten times as fast as one for the phrases.
_HINT = re.compile(
    r"bond|dut[yi]|acci|douane|droits|zoll|tax|mwst|steuer|impuestos|tasse|moms|verot|primeur|ription|futures|voorin"
    r"|avanzada|gift|present|geschenk|cadeau|coffret|etui|astucc|regalo|estuch|gave|lahja|netto|brutto|boxed"
    r"|(?:v\.?a\.?t|[tim]\.?v\.?ac?|b\.?t\.?w|t\.?t\.?c|[gu]st|vsk|alv)(?![a-z])|\b(?:i\.?b|h\.?t|d\.?p|g[bp])\b"
)
_BEFORE_SHORT = re.compile(r"(?:[(\[,;|/)]|\s\s|[0-9]\s*(?:[cm]?l)?|\b(?:nv|magnums?|bottles?|case|owc))\s*$")
_AFTER_SHORT = re.compile(r"\s*(?:$|[)\],;|/(]|\s\s|[0-9])")


def _compile(**groups: str) -> re.Pattern[str]:
    return re.compile(
        rf"(?:(?<!\w)|(?=\+))(?:{'|'.join(f'(?P<{name}>{each})' for name, each in groups.items())})(?!\w)"
    )


_IN_LABEL = _compile(**_PHRASES, **{f"short_{name}": each for name, each in _SHORT.items()})
_IN_TITLE = _compile(**_PHRASES, **{f"short_{name}": each for name, each in _SHORT_IN_TITLES.items()})


@lru_cache(maxsize=500)  # a column has few different texts
def split_terms(label: str) -> tuple[StatedTerms, str]:
    """Returns the terms in a text without a wine's name, such as a header, cell or variant, and the rest of it."""
    label = unicodedata.normalize("NFC", label)
    return _split(label, [found for found in _IN_LABEL.finditer(fold_in_place(label)) if not _is_provenance(found)])


def _is_provenance(found: re.Match[str]) -> bool:
    """Returns whether “ex-cellars” says where a bottle comes from. Of a price, it means that no tax is included."""
    return "cellar" in found[0] and not re.search(r"price|[€£$]|\b(?:eur|gbp|usd)\b", found.string)


@lru_cache(maxsize=5_000)  # the matcher asks again for each candidate, and product types repeat
def split_title(title: str) -> tuple[StatedTerms, str]:
    """Returns the terms in a title, and the rest of it. Abbreviations count only where they follow the name."""
    title = unicodedata.normalize("NFC", title)
    return _split(title, _find_in_title(fold_in_place(title)))


def find_term_words(folded: str) -> list[Span]:
    """Returns where the terms begin and end in a normalized title."""
    return [found.span() for found in _find_in_title(folded)]


def _find_in_title(folded: str) -> list[re.Match[str]]:
    return [found for found in _IN_TITLE.finditer(folded) if _is_meant(found, folded)] if _HINT.search(folded) else []


def _is_meant(found: re.Match[str], folded: str) -> bool:
    if str(found.lastgroup).startswith("short_"):
        before = folded[: found.start()]
        is_last = found.end() == len(folded) and found[0] in ("ib", "dp")  # the vintage may be in another column
        is_apart = is_last or (_BEFORE_SHORT.search(before) and _AFTER_SHORT.match(folded, found.end()))
        return bool(is_apart and any(map(str.isalpha, before)))
    return not (found[0].endswith("primeur") and _NEW_WINE.search(folded))


def _split(text: str, found: list[re.Match[str]]) -> tuple[StatedTerms, str]:
    if not found:
        return NO_TERMS, text
    kinds = {str(each.lastgroup).removeprefix("short_") for each in found}
    basis = next((each for each in (Basis.EN_PRIMEUR, Basis.IN_BOND) if each in kinds), Basis.ORDINARY)
    if kinds & {"excluded", "in_bond"}:  # also “duty paid, ex VAT”
        tax = TAX_EXCLUDED
    else:
        tax = TAX_INCLUDED if kinds & {"included", "duty_paid"} else TAX_UNKNOWN
    return StatedTerms(basis, tax, "gift_box" in kinds), remove(text, (each.span() for each in found))
