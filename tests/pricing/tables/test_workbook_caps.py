"""The process that converts a workbook has time for its formats, and a file is refused wherever that process stops."""

import io
import resource
import subprocess
import zipfile
from contextlib import nullcontext
from unittest.mock import Mock

import pytest

from pricing.tables import kinds
from pricing.tables.limits import FileLimits, UnreadableFileError
from pricing.tables.sheets import read_sheets
from pricing.tables.workbooks.__main__ import convert
from tests.helpers.tables.workbooks import ods, patched, xlsx

LIMITS = FileLimits(text_bytes=50_000_000, inflation=200, rows=100)
ROWS = [["Wine", "Price"], ["Côte Rôtie", 120]]


@pytest.fixture(autouse=True)
def caps(monkeypatch):
    """Notes the caps, which would otherwise apply to the tests' own process."""
    noted = {}
    monkeypatch.setattr(resource, "setrlimit", noted.__setitem__)
    return noted


def converted(workbook):
    convert(io.BytesIO(workbook), out := io.StringIO(), LIMITS, ".")
    return out.getvalue().encode()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("write", "part", "end"),
    [(xlsx, "xl/worksheets/sheet1.xml", b"</sheetData>"), (ods, "content.xml", b"</table:table>")],
)
def test_a_large_workbook_with_few_rows_gets_time_for_its_size(caps, write, part, end):
    converted(patched(write({"List": ROWS}), part, end, b" " * 9_000_000 + end))
    seconds, _ = caps[resource.RLIMIT_CPU]
    assert seconds >= 50


def read_prices(workbook, *, skips_sheets):
    for sheet in read_sheets(io.BytesIO(workbook), kinds=(kinds.NAME, kinds.PRICE), limits=LIMITS):
        assert sheet.values(1) in ([], ["120"])
        if not skips_sheets:
            list(sheet.rows)


@pytest.mark.parametrize("skips_sheets", [False, True])
def test_a_workbook_is_refused_at_whichever_byte_its_reader_is_killed(monkeypatch, skips_sheets):
    workbook = ods({"First": [[], *ROWS], "Second": ROWS})
    output = converted(workbook)
    for length in range(len(output) + 1):
        child = Mock(stdout=io.BytesIO(output[:length]))
        monkeypatch.setattr(subprocess, "Popen", Mock(return_value=nullcontext(child)))
        with pytest.raises(UnreadableFileError, match="too many formats"):
            read_prices(workbook, skips_sheets=skips_sheets)


@pytest.mark.slow
def test_size_alone_gives_a_workbook_less_than_a_minute(caps):
    workbook = io.BytesIO(xlsx({"List": ROWS}))
    with zipfile.ZipFile(workbook, "a") as zipped:
        zipped.writestr("xl/media/label.bmp", bytes(15_000_000))

    converted(workbook.getvalue())

    seconds, _ = caps[resource.RLIMIT_CPU]
    assert seconds < 60
