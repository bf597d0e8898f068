"""Reads the columns of a price list that describe a wine for search, besides those of its category. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from pricing.catalogues.readers.options import ColumnKind
from pricing.origins.tags import TagTopic, read_label, write_tags
from pricing.tables.columns import Column, Evidence

_TOPICS: dict[str, TagTopic] = {
    ColumnKind.GRAPES: TagTopic.GRAPES,
    ColumnKind.STYLE: TagTopic.OTHER,
    ColumnKind.SEARCH_TAGS: TagTopic.OTHER,
}


class TagColumns:
    """Also reads columns such as “Tags” or “Origin”. They get no kind, so that we ask if they tell wines apart."""

    def __init__(self, columns: Sequence[Column]) -> None:
        self.topics = {column.place: topic for column in columns if (topic := _find_topic(column))}

    def read(self, cells: Sequence[str]) -> str:
        return write_tags((topic, cells[place]) for place, topic in self.topics.items())


def _find_topic(column: Column) -> TagTopic | None:
    if column.kind or column.evidence is Evidence.CHOICE:
        return _TOPICS.get(column.kind)
    return read_label(column.name)
