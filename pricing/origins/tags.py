"""Collects the columns, elements and attributes that describe a wine as a listing's tags. Pure.

>>> write_tags([("Cépages", "Syrah, Viognier"), ("Food pairing", "Red meat"), ("Sub-region", "Ampuis")])
'Grapes: Syrah, Grapes: Viognier, Ampuis'
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from enum import StrEnum
from functools import lru_cache

from pricing.names.vocabulary import spell_words

MAX_TAGS_LENGTH = 1_000  # as in the table of listings
SEPARATOR = re.compile(r"[,;|>\n]")


class TagTopic(StrEnum):
    """What a label is about. Each value is such a label itself."""

    GRAPES = "Grapes"
    OTHER = "Tags"


_GRAPE_WORDS = frozenset(
    spell_words(
        """grape varietal variety varieties blend rebsorte rebsorten traube trauben traubensorte cépage encépagement
        assemblage vitigno vitigni uvaggio uva uve variedad variedades casta druif druiven druivenras druivensoort druva
        druvor drue druer rypäleet"""
    )
)
_OTHER_WORDS = frozenset(
    spell_words(
        """tag keyword schlagwörter schlagworte étiquette etiqueta collection category categories subcategory kategorie
        catégorie categoria type typ tipo tipologia weinart style stil colour farbe couleur colore kleur country
        land herkunftsland pays país paese origin origine origen herkunft herkomst region subregion regione regio
        anbaugebiet gebiet district area zona appellation denominación denominazione sweetness"""
    )
) | {"color"}
_MINOR_WORDS = frozenset(spell_words("wine wein vin vino product main primary master sub of de du di d name s pa"))


@lru_cache(maxsize=2_000)
def read_label(label: str) -> TagTopic | None:
    """Returns what a column or attribute is about. None for “Label colour”, “Ships to country” and other matters."""
    words = {word for word in spell_words(label.partition("(")[0]) if not word.isdigit()} - _MINOR_WORDS
    if not words or not words <= _GRAPE_WORDS | _OTHER_WORDS:
        return None
    return TagTopic.GRAPES if words & _GRAPE_WORDS else TagTopic.OTHER


def write_tags(labelled: Iterable[tuple[str, str]]) -> str:
    """Joins the values whose labels describe a wine. Grapes keep a label, since that makes them certain."""
    return join_tags(*(_write_value(label, value[:MAX_TAGS_LENGTH]) for label, value in labelled if value))


def join_tags(*tags: str) -> str:
    """Leaves out the last tags if there are too many. Half a tag might mean something else."""
    joined = ", ".join(dict.fromkeys(filter(None, tags)))
    return joined if len(joined) < MAX_TAGS_LENGTH else joined[:MAX_TAGS_LENGTH].rpartition(",")[0]


@lru_cache(maxsize=5_000)  # a shop repeats its values
def _write_value(label: str, value: str) -> str:
    topic = read_label(label)
    if topic is TagTopic.GRAPES:
        return ", ".join(f"{topic}: {grape.strip()}" for grape in SEPARATOR.split(value) if grape.strip())
    return value if topic else ""
