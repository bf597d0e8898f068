"""Runs the child process that converts a workbook, and reads its output.

The output is CSV. A line that begins with MARK is a JSON message instead: a new sheet, an error, or the end. Unlike
with security/capped_process.py, rows arrive while they are converted, so that an import shows progress.
"""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import astuple
from itertools import groupby
from operator import itemgetter
from pathlib import Path
from typing import IO, BinaryIO

from pricing.tables.limits import FileLimits, UnreadableFileError
from pricing.tables.workbooks.archive import TOO_COMPLEX

MARK = "\f"  # never in a cell, where it is a line break
PIECE = 1 << 16
ROOT = Path(__file__).parents[3]  # where the child finds this package


def read_workbook(
    stream: BinaryIO, limits: FileLimits, decimal_sign: str, own_signs: tuple[str, ...] = ()
) -> Iterator[tuple[str, bool, Iterator[str]]]:
    """Yields each sheet with cells: its name, whether it is hidden, and its CSV. Raises UnreadableFileError."""
    command = [sys.executable, "-m", "pricing.tables.workbooks", json.dumps([astuple(limits), decimal_sign, own_signs])]
    with tempfile.TemporaryFile() as file:
        shutil.copyfileobj(stream, file)
        file.seek(0)
        with subprocess.Popen(command, stdin=file, stdout=subprocess.PIPE, cwd=ROOT) as child:  # noqa: S603
            assert child.stdout is not None
            try:
                for (_, name, hidden), pieces in groupby(_read_output(child.stdout), key=itemgetter(0)):
                    yield name, hidden, (piece for _, piece in pieces)
            finally:
                child.kill()


def _read_output(output: IO[bytes]) -> Iterator[tuple[tuple[int, str, bool], str]]:
    """Yields pieces of CSV, each with the number, name and visibility of its sheet."""
    sheet = (0, "", False)
    while piece := _read_whole_lines(output):
        text, *parts = piece.split(MARK)
        if text:
            yield sheet, text
        for part in parts:
            line, _, text = part.partition("\n")
            match json.loads(line):
                case ["sheet", name, hidden]:
                    sheet = (sheet[0] + 1, name, hidden)
                    yield sheet, text
                case ["error", reason]:
                    raise UnreadableFileError(reason)
                case _:
                    return
    raise UnreadableFileError(TOO_COMPLEX)  # it was killed at a cap


def _read_whole_lines(output: IO[bytes]) -> str:
    """Returns the next lines, or "" at the end. Drops the part of a line that a killed child leaves."""
    piece = output.read(PIECE) + output.readline()
    lines, line_break, _ = piece.rpartition(b"\n")
    return (lines + line_break).decode()
