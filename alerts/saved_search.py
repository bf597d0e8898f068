"""Defines what an alert searches for, in the terms of the search page. Pure."""

from __future__ import annotations

from dataclasses import asdict, dataclass, replace
from decimal import Decimal
from typing import Any

from alerts.wishes import Wish
from pricing.names.bottle_sizes import BOTTLE_ML, format_size
from pricing.names.display_names import with_producer
from pricing.names.titles import clean_title
from pricing.search import keywords
from pricing.search.keywords import TAG_MARK, SearchTerm, TermRole
from pricing.search.syntax import ParsedSearch, find_ignored, parse_search, without_operators
from pricing.text import one_line

EVERY_WINE = f"!'{TAG_MARK}'"  # a tsquery: no document has this lexeme
ANY_WORD = ""  # the key word of a search without words
SHORTEST_KEY, LONGEST_KEY = 2, 6  # letters of a word; a tag counts whole
RAREST_FIRST = (TermRole.CODE, TermRole.OWN, TermRole.ORIGIN, TermRole.DETAIL, TermRole.VINTAGE, TermRole.TYPE)


@dataclass(frozen=True, slots=True)
class SavedSearch:
    """The words and filters of a search. `shop` is a part of its name.

    `low` is the lowest price, in the alert's currency. The highest is the alert's target, and neither is in the `text`.
    With a `wish`, only that wine counts, and the `text` is its title.
    """

    text: str = ""
    vintage: int | None = None
    colour: str = ""
    region: str = ""
    shop: str = ""
    low: Decimal | None = None
    wish: Wish | None = None

    @classmethod
    def for_wish(cls, title: str, wish: Wish) -> SavedSearch:
        return cls(without_operators(title), wish=wish if wish.names_wine else None)

    def with_wine(self, name: str, producer: str, category: str) -> SavedSearch:
        """Returns a wish for the wine of this name, with the vintage, size and filters of this search."""
        before = self.wish or Wish.read(self.text)
        named = Wish.read(name, producer=producer, category=category)
        size_ml = before.size_ml or named.size_ml
        wish = replace(named, vintage=before.vintage, non_vintage=before.non_vintage, size_ml=size_ml)
        full_name = with_producer(name, producer)
        title = clean_title(full_name, has_vintage=True, size_ml=named.size_ml or BOTTLE_ML) or full_name
        size = format_size(before.size_ml) if before.size_ml else ""
        search = self.for_wish(one_line(f"{title} {wish.vintage or ''} {size}"), wish)
        return replace(self, text=search.text, wish=search.wish)

    @classmethod
    def from_json(cls, stored: dict[str, Any]) -> SavedSearch:
        low = Decimal(stored["low"]) if "low" in stored else None
        values: dict[str, Any] = {**stored, "low": low}
        return cls(**values)

    def to_json(self) -> dict[str, Any]:
        """Leaves out the empty fields, and the wish, which has its own column."""
        stored = asdict(self) | {"low": self.low and f"{self.low:f}", "wish": None}
        return {name: value for name, value in stored.items() if value}

    def as_columns(self) -> dict[str, Any]:
        """Returns the values that an Alert stores."""
        return {"search": self.to_json(), "wish": self.wish and asdict(self.wish), "reads_operators": True}

    def with_text(self, text: str) -> SavedSearch:
        """Returns a copy of the search with another text. A wish is then for the wine that this text names."""
        if self.wish is None or text == self.text:
            return replace(self, text=text)
        named = self.for_wish(text, Wish.read(text))
        return replace(self, text=named.text, wish=named.wish)

    @property
    def _parsed(self) -> ParsedSearch:
        return ParsedSearch.of(self.wish.search_terms) if self.wish else parse_search(self.text)

    @property
    def ignored_words(self) -> str:
        """Returns the words that do not count, because the text is too long. A wish is read as a wine's name."""
        return "" if self.wish else find_ignored(self.text)

    @property
    def is_empty(self) -> bool:
        has_words = keywords.read_search(self.text) or keywords.read_search(self.region)
        return not (has_words or self.vintage or self.colour or self.shop or self.low)

    def tsquery(self) -> str:
        """Returns the condition on a document's words that the search page has before it looks for similar wines."""
        text = self._parsed.query()
        region = keywords.query(keywords.read_search(self.region), weights="C")
        return " & ".join(filter(None, (text, region))) or EVERY_WINE

    def key_words(self) -> set[str]:
        """Returns words of which each covered wine has at least one, or a word that begins with it.

        They are the spellings of each alternative's rarest term. A wine is compared only with searches that have one.
        """
        region = keywords.required(keywords.read_search(self.region))
        alternatives = self._parsed.alternatives or [[]]
        return {word for terms in alternatives for word in _key_words(keywords.required(terms) + region)}


def _key_words(required: list[SearchTerm]) -> set[str]:
    usable = [term for term in required if all(len(word) >= SHORTEST_KEY for word in _spellings(term))]
    if not usable:
        return {ANY_WORD}
    rarest = min(usable, key=_commonness)
    return {word if word.startswith(TAG_MARK) else word[:LONGEST_KEY] for word in _spellings(rarest)}


def _spellings(term: SearchTerm) -> list[str]:
    """Returns the longest word and the longest lexeme of each of the term's choices.

    A wine matches a term with all its words, or with all its lexemes.
    """
    ways = [words for choice in term.each_choice for words in (choice.words, choice.lexemes or choice.words)]
    return [max(words, key=len, default="") for words in ways]


def _commonness(term: SearchTerm) -> tuple[int, int]:
    rank = RAREST_FIRST.index(term.role) if term.role in RAREST_FIRST else len(RAREST_FIRST)
    return rank, -len(term.typed)
