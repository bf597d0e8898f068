"""Finds rows whose ID has occurred before, with little memory. Pure."""

from __future__ import annotations

from collections import Counter
from hashlib import blake2b

from pricing.catalogues.readers.rows import RawRow, RejectedRow, Rows, derive_row_id
from pricing.listings.identifying.same_rows import is_derived
from pricing.tables.limits import FileLimits

BUCKETS = 1 << 16
DIGEST_BYTES = 10  # stored in a bucket; the first two bytes of a digest select the bucket
CONTENT_BYTES = 8  # of Python's hash


class DigestMap:
    """Maps texts to values of one length. It stores a digest of each text, in a sixth of the memory of a dict.

    A new text is taken for a known one if both have the same 96-bit digest, which is practically impossible.
    """

    def __init__(self) -> None:
        self._buckets = [b""] * BUCKETS

    def add(self, text: str, value: bytes = b"") -> bytes | None:
        """Stores the value of a new text and returns None. Returns the first value of a known text."""
        digest = blake2b(text.encode(), digest_size=2 + DIGEST_BYTES).digest()
        number, rest = digest[0] << 8 | digest[1], digest[2:]
        bucket, width = self._buckets[number], DIGEST_BYTES + len(value)
        place = bucket.find(rest)
        while place > 0 and place % width:  # within an entry, or across two
            place = bucket.find(rest, place + 1)
        if place >= 0:
            return bucket[place + DIGEST_BYTES : place + width]
        self._buckets[number] = bucket + rest + value
        return None


class Duplicates:
    """Gives a row whose ID is taken one that is made from its name. A second row of a wine is another lot.

    An exact copy of the row with that ID is left out.

    With `has_unique_ids`, such a row is rejected: a shop system repeats a product when its pages shift.
    """

    def __init__(self, limits: FileLimits, *, has_unique_ids: bool = False) -> None:
        self._has_unique_ids = has_unique_ids
        self.rows = self.repeated = 0
        self._limits = limits
        self._seen = DigestMap()
        self._lots: Counter[str] = Counter()

    def resolve(self, rows: Rows) -> Rows:
        add, limit = self._seen.add, self._limits.rows
        for row in rows:
            self.rows += 1
            if self.rows > limit:
                self._limits.check_rows(self.rows, line=row.line)
            if isinstance(row, RejectedRow):  # its ID stays free, since a later row may be the right one
                yield row
                continue
            content = hash(row[1:]).to_bytes(CONTENT_BYTES, signed=True)
            first_content = add(row.source_id, content)
            if first_content is None:
                yield row
                continue
            self.repeated += 1
            if self._has_unique_ids:
                reason = "An earlier row has the same product ID. Only that row was imported."
                yield RejectedRow(row.line, "source_id", reason, row.source_id)
            elif content != first_content or is_derived(row.source_id):
                yield self._with_free_id(row, content)

    def _with_free_id(self, row: RawRow, content: bytes) -> RawRow:
        if not is_derived(row.source_id):
            row = row._replace(source_id=derive_row_id(row))
            if self._seen.add(row.source_id, content) is None:
                return row
        self._lots[row.source_id] += 1
        return row._replace(source_id=f"{row.source_id}/{self._lots[row.source_id] + 1}")
