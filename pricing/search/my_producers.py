"""Loads the producers that people own or watch: those of their bottles, their alerts and their saved searches."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Container, Sequence
from functools import lru_cache
from uuid import UUID

from pricing import callbacks, text
from pricing.callbacks import PersonsWine
from pricing.names.producers import Producer, find_producer, read_producer
from pricing.names.wine_names import split_name
from pricing.search.keywords import MAX_SEARCH_LENGTH, SHOPPING_WORDS, TermRole, tag
from pricing.search.price_limits import find_price_limit
from pricing.search.syntax import parse_search

MAX_OWNED = 10_000  # wines of all cellars that are loaded at once; a larger cellar counts with so many
_NOT_IN_NAMES = {TermRole.VINTAGE, TermRole.SIZE, TermRole.CODE, TermRole.TYPE}


class MyProducers:
    """The producers of some people, and the families of their wines, which count even if they name no producer."""

    def __init__(self, user_ids: Sequence[int]) -> None:
        self.user_ids = user_ids
        self._by_family: dict[UUID, set[int]] = defaultdict(set)
        self._by_word: dict[str, dict[Producer, set[int]]] = defaultdict(lambda: defaultdict(set))

    def add_wine(self, wine: PersonsWine) -> None:
        if wine.family_id:
            self._by_family[wine.family_id].add(wine.user_id)
        self._add(wine.user_id, find_producer(wine.name, wine.producer))

    def add_search(self, user_id: int, search: str) -> None:
        """Adds the name in a search such as “cathiard 2019 under £200”. A place or a grape is none."""
        _, rest = find_price_limit(search[:MAX_SEARCH_LENGTH])
        for terms in parse_search(rest).alternatives:
            words = [term.typed for term in terms if term.role not in _NOT_IN_NAMES and not term.choices]
            self._add(user_id, read_producer(" ".join(word for word in words if word not in SHOPPING_WORDS)))

    def _add(self, user_id: int, producer: Producer | None) -> None:
        if producer:
            self._by_word[max(producer.words, key=len)][producer].add(user_id)

    @property
    def family_ids(self) -> list[UUID]:
        return list(self._by_family)

    @property
    def search_words(self) -> list[str]:
        """Returns words of search documents. Each wine of these producers has one of them."""
        producers = [producer for of_word in self._by_word.values() for producer in of_word]
        return sorted({word for producer in producers for word in _list_spellings(producer.surname)})

    def find_people(self, name: str, producer: str, family_id: UUID | None) -> set[int]:
        """Returns the IDs of the people who own or watch a wine's producer."""
        people = set(self._by_family.get(family_id, ()) if family_id else ())
        for word in {part.value for part in (*split_name(name), *split_name(producer))}:
            for known, user_ids in self._by_word.get(word, {}).items():
                if known.makes(name, producer):
                    people |= user_ids
        return people


@lru_cache(maxsize=MAX_OWNED)
def _list_spellings(surname: str) -> tuple[str, ...]:
    """Returns how documents may have a name: as written, spelled alike, with a plural s, or as a tag (“DRC”)."""
    spelled = [part.value for part in split_name(surname)]
    written = max(text.words(surname), key=len, default="")
    spellings = {written, *spelled, *(f"{word}s" for word in spelled), *map(tag, spelled)}
    return tuple(spellings - {""})


def load_producers(user_ids: Sequence[int], *, only_owned_by: Container[int] = ()) -> MyProducers:
    """Loads those of the first of these ascending ids who own MAX_OWNED wines together, and at least one: 3 queries.

    The alerts of the people in `only_owned_by` do not count.
    """
    owned = callbacks.list_owned_wines(user_ids, limit=MAX_OWNED + 1)
    if len(owned) > MAX_OWNED:
        user_ids = [user_id for user_id in user_ids if user_id < owned[-1].user_id] or user_ids[:1]
        owned = [wine for wine in owned if wine.user_id <= user_ids[-1]]
    watched = callbacks.list_watched([user_id for user_id in user_ids if user_id not in only_owned_by])
    producers = MyProducers(user_ids)
    for wine in (*owned, *watched.wines):
        producers.add_wine(wine)
    for user_id, search in watched.searches:
        producers.add_search(user_id, search)
    return producers
