"""What several test files need is in tests/helpers/, so that each of them can be read and moved alone."""

import re

import pytest

from tests import ROOT

IMPORT = re.compile(r"^ *(?:from|import) (?:tests\b|\.)[^(#\n]*(?:\([^)]*\))?", re.MULTILINE)
TEST_MODULE = re.compile(r"\b(?:conftest|test_\w+)\b")


def find_imports_of_tests(source):
    return [statement for statement in IMPORT.findall(source) if TEST_MODULE.search(statement)]


def test_nothing_imports_from_a_test_file_or_a_conftest():
    found = {path: find_imports_of_tests(path.read_text()) for path in (ROOT / "tests").rglob("*.py")}
    assert {path: statements for path, statements in found.items() if statements} == {}, (
        "Move what is imported to tests/helpers/."
    )


@pytest.mark.parametrize(
    "statement",
    [
        "from tests.jobs.conftest import send",
        "from tests.jobs import (\n    test_outbox,\n)",
        "    from .test_outbox import rows",
        "import tests.jobs.test_outbox",
    ],
)
def test_each_form_of_such_an_import_is_found(statement):
    assert find_imports_of_tests(statement) == [statement]
