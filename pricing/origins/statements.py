"""Splits a shop's categories and tags into statements, and drops what is not about the wine itself. Pure.

>>> [each.text for each in read_statements("Champagne & Sparkling, Grape_Glera, Pairs with red meat")]
['Sparkling', 'Glera']
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from functools import lru_cache
from typing import NamedTuple

from pricing.names import vocabulary
from pricing.names.vocabulary import PLACES, Term, WordKind, spell_words
from pricing.names.wine_names import GRAPES
from pricing.origins.tags import SEPARATOR, TagTopic, read_label

FACT_KINDS = frozenset({WordKind.PLACE, WordKind.COLOUR, WordKind.STYLE, *GRAPES})
_CAMPAIGN_KINDS = (WordKind.PROMOTION, WordKind.ACCESSORY, WordKind.OTHER_DRINK)
# With these, a tag is about other wines, food, flavours or delivery.
_OTHER_MATTERS = frozenset(
    spell_words(
        """like love lover fan drinker alternative alternativa similar instead inspired rival vs versus than not nicht
        kein except excluding exclude related upsell liebhaber amateur pair pairing paired goes serve food passt accord
        maridaje abbinamento sauce cheese note aroma flavour nose palate ship shipping shipped delivery versand
        livraison warehouse cask finish glass glasses"""
    )
) | {"flavor"}
# With these, a place is only the model: “Bordeaux blend”, “Champagne method”.
_IMITATION = frozenset(
    spell_words("blend style stil estilo type method méthode metodo variety varieties varietal grape clone ranger")
)
# With these, a tag states no fact, but its other words may be searched for: “French oak”, “Champagne gifts”.
_NO_FACTS = frozenset(
    spell_words("oak barrel barrique gift geschenk cadeau only dish cuisine meat fruit berry berries")
)
_ADJECTIVES = frozenset({"red", "white", "rose", "sweet"})
_LABELLED = re.compile(r"([^:_=-]+)[:_=-]+(.+)")
_NO_STATEMENT = re.compile(
    r"non?[ -](?!vintage|mill)|(?:n/?a|none|unknown|others?|various|diverse|[0-9 %]*)$", re.IGNORECASE
)
_CHOICE = re.compile(r"[&/+]|\b(?:and|or|und|oder|et|ou|y|e|en|och|og|ja)\b", re.IGNORECASE)


class TagPhrase(NamedTuple):
    text: str
    term: Term | None

    def is_of(self, *kinds: WordKind) -> bool:
        return self.term is not None and self.term.kind in kinds

    @property
    def is_unknown(self) -> bool:
        return self.term is None and self.text.isalpha()


class ShopStatement(NamedTuple):
    """One category or tag. `topic` is that of its label, as in “Region: Jura”."""

    phrases: tuple[TagPhrase, ...]
    topic: TagTopic | None

    @property
    def text(self) -> str:
        return " ".join(phrase.text for phrase in self.phrases)

    @property
    def is_plain(self) -> bool:
        """Returns False for “Bordeaux week” and “Champagne offers”, which may have other wines too."""
        has_other_words = any(each.is_unknown or each.is_of(*_CAMPAIGN_KINDS) for each in self.phrases)
        return self.topic is not None or not has_other_words

    def values(self, *kinds: WordKind) -> set[str]:
        return {term.value for _, term in self.phrases if term and term.kind in kinds}

    def limited_to(self, facts: Collection[str]) -> str:
        """Returns the text without the places, grapes, colours and styles that are not among these."""
        return " ".join(
            text for text, term in self.phrases if not term or term.kind not in FACT_KINDS or term.value in facts
        )


@lru_cache(maxsize=2_000)
def read_statements(tags: str) -> tuple[ShopStatement, ...]:
    statements = (_read_statement(part.strip()) for part in SEPARATOR.split(tags.replace(" - ", ",")))
    return tuple(each for each in statements if each.phrases)


@lru_cache(maxsize=10_000)
def _read_statement(text: str) -> ShopStatement:
    topic, is_model = None, False
    if (labelled := _LABELLED.fullmatch(text)) and (topic := read_label(labelled[1])):
        text = labelled[2].strip()
        is_model = labelled[1].strip().lower() in ("blend", "style")  # “Style: Bordeaux”
    written, words = vocabulary.WORD.findall(text), spell_words(text)
    if not _OTHER_MATTERS.isdisjoint(words) or _NO_STATEMENT.match(text):
        return ShopStatement((), topic)
    phrases = [TagPhrase(" ".join(written[start:end]), term) for start, end, term in vocabulary.find_terms(words)]
    if not _NO_FACTS.isdisjoint(words):
        phrases = [phrase for phrase in phrases if not phrase.is_of(*FACT_KINDS)]
    if not _IMITATION.isdisjoint(words) or is_model:
        phrases = [phrase for phrase in phrases if not _is_region(phrase)]
    if _CHOICE.search(text):
        phrases = _without_choices(phrases)
    return ShopStatement(_without_flavours(phrases), topic)


def _is_region(phrase: TagPhrase) -> bool:
    return phrase.term is not None and phrase.term.kind is WordKind.PLACE and bool(PLACES[phrase.term.value].within)


def _without_choices(phrases: list[TagPhrase]) -> list[TagPhrase]:
    """Keeps of a department such as “Port & Sherry” or “Sweet & Fortified” only the style that all its wines have."""
    styled = {phrase: style for phrase in phrases if (style := _style_of(phrase))}
    if len(styled) < 2:
        return phrases
    others = [phrase for phrase in phrases if phrase not in styled]
    style, *other_styles = set(styled.values())
    return others if other_styles else [*others, TagPhrase(style.capitalize(), Term(WordKind.STYLE, style))]


def _style_of(phrase: TagPhrase) -> str:
    match phrase.term:
        case Term(WordKind.PLACE, name):
            return PLACES[name].style
        case Term(WordKind.STYLE, style):
            return style
    return ""


def _without_flavours(phrases: Sequence[TagPhrase]) -> tuple[TagPhrase, ...]:
    """Drops the first word of “white peach”, “red meat” and “sweet spice”."""
    is_flavour = len(phrases) > 1 and phrases[0].text.lower() in _ADJECTIVES and phrases[1].is_unknown
    return tuple(phrases[1:] if is_flavour else phrases)
