"""Reads a dump's table of contents, and chooses the entries that are ours. Pure.

A dump by hand or of an earlier release has other programs' tables too, and pg_dump cannot leave out their functions.
"""

from __future__ import annotations

import re
from collections.abc import Container, Iterator
from dataclasses import dataclass

TABLES = {"TABLE", "FOREIGN TABLE", "VIEW", "MATERIALIZED VIEW"}
DEFINITIONS = {"FUNCTION", "PROCEDURE", "AGGREGATE", "TYPE", "DOMAIN", "SEQUENCE"}
# The name of a constraint follows that of its table.
ENTRY = r"(?m)^(\d+); \d+ \d+ ([A-Z ]+?) {schema} (?:(?<=CONSTRAINT {schema} )\S+ )?([^ (]+).*(?:\n;\tdepends on:(.*))?"


@dataclass(frozen=True)
class DumpEntry:
    number: int
    kind: str
    name: str
    needs: frozenset[int]


class Contents:
    """The entries of a schema, from `pg_restore --list --verbose`."""

    def __init__(self, listing: str, schema: str, own_names: Container[str]) -> None:
        line = ENTRY.format(schema=re.escape(schema))
        self._entries = {
            int(number): DumpEntry(int(number), kind, name, frozenset(map(int, needs.split())))
            for number, kind, name, needs in re.findall(line, listing)
        }
        self._own_names = own_names
        self._partitions = {entry.name for entry in self._entries.values() if entry.kind == "TABLE ATTACH"}

    @property
    def names(self) -> set[str]:
        return {entry.name for entry in self._entries.values()}

    @property
    def other_table_names(self) -> list[str]:
        return [entry.name for entry in self._entries.values() if entry.kind == "TABLE" and not self._is_ours(entry)]

    def choose(self, existing: Container[str]) -> list[int]:
        """Returns the numbers of the entries to restore, in their order.

        They include what ours need, such as the function of an operator's trigger, unless it is among `existing`.
        """
        chosen = set()
        pending = [entry for entry in self._entries.values() if self._is_ours(entry)]
        while pending:
            entry = pending.pop()
            chosen.add(entry.number)
            pending += [
                needed
                for needed in self._needed_by(entry)
                if needed.kind in DEFINITIONS and needed.number not in chosen and needed.name not in existing
            ]
        return [number for number in self._entries if number in chosen]

    def _is_ours(self, entry: DumpEntry) -> bool:
        tables = [needed for needed in self._needed_by(entry) if needed.kind in TABLES]
        if entry.kind == "PUBLICATION TABLE" and any(table.name == "jobs_message" for table in tables):
            return False  # the database that gets the backup keeps its own (publications.py)
        belongs_to_table = bool(tables) and (entry.kind == "SEQUENCE" or entry.name in self._partitions)
        if entry.kind in TABLES | DEFINITIONS and not belongs_to_table:
            return entry.name in self._own_names
        # Rows, indexes, constraints, triggers and comments go with what they belong to.
        parents = tables or list(self._needed_by(entry))
        return bool(parents) and all(self._is_ours(parent) for parent in parents)

    def _needed_by(self, entry: DumpEntry) -> Iterator[DumpEntry]:
        return (self._entries[number] for number in entry.needs if number in self._entries)
