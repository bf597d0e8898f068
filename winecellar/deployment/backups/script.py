"""Adapts the SQL that pg_restore prints to the database that gets it: its version, encoding and schema. Pure."""

from __future__ import annotations

import re
from collections.abc import Container, Iterable, Iterator

from jobs.lib.database.schemas import unquote

# pg_restore 17 and later begin with this setting, which older servers refuse.
TRANSACTION_TIMEOUT = b"SET transaction_timeout = 0;\n"
# Such a database checks no text, and counts bytes when it shortens one, so half a character may be left.
UNCHECKED_ENCODING = b"SET client_encoding = 'SQL_ASCII';\n"
START_OF_ROWS = re.compile(rb"COPY .* FROM stdin;\n")
END_OF_ROWS = b"\\.\n"
IDENTIFIER = r'"(?:[^"]|"")+"|\w+'
QUALIFIED_NAME = re.compile(rf"(?P<schema>{IDENTIFIER})\.(?P<name>{IDENTIFIER})")
TOKEN = re.compile(rf"'(?P<text>(?:[^']|'')*)'|{QUALIFIED_NAME.pattern}|{IDENTIFIER}")


class SchemaChange:
    """Moves the objects with these names. `old` is a plain name; `new` is quoted where SQL needs that."""

    def __init__(self, *, old: str, new: str, names: Container[str]) -> None:
        self._old = old
        self._new = new
        self._names = names

    def apply(self, line: str) -> str:
        if line.startswith("    SET search_path TO "):  # of a function
            return line.replace(_as_literal(self._old), _as_literal(unquote(self._new)), 1)
        return TOKEN.sub(self._move_token, line)

    def _move_token(self, token: re.Match[str]) -> str:
        if token["text"] and (sequence := QUALIFIED_NAME.fullmatch(token["text"].replace("''", "'"))):
            return _as_literal(self._move_name(sequence))
        return self._move_name(token) if token["schema"] else token[0]

    def _move_name(self, found: re.Match[str]) -> str:
        """Checks the name too, since the alias of a table may be spelt like the schema."""
        is_moved = unquote(found["schema"]) == self._old and unquote(found["name"]) in self._names
        return f"{self._new}.{found['name']}" if is_moved else found[0]


def adapt(script: Iterable[bytes], change: SchemaChange) -> Iterator[bytes]:
    """Yields the lines to run. Rows stay as they are, except that bytes which are no text become U+FFFD."""
    in_rows = is_unchecked = False
    for line in script:
        if in_rows:
            in_rows = line != END_OF_ROWS
            yield line.decode(errors="replace").encode() if is_unchecked else line
        elif line != TRANSACTION_TIMEOUT:
            in_rows = bool(START_OF_ROWS.fullmatch(line))
            is_unchecked = is_unchecked or line == UNCHECKED_ENCODING
            yield change.apply(line.decode(errors="surrogateescape")).encode(errors="surrogateescape")


def _as_literal(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"
