"""One name, one meaning: no two classes of the product share a name."""

import ast
from collections import defaultdict

import pytest

from tests import ROOT

# Django's own conventions, and tables whose names older releases use.
SHARED = {"Command"}


@pytest.mark.slow
def test_no_two_classes_have_the_same_name() -> None:
    found: dict[str, list[str]] = defaultdict(list)
    for app in ("jobs", "pricing", "security", "alerts", "winecellar"):
        for path in (ROOT / app).rglob("*.py"):
            if "migrations" not in path.parts:
                for node in ast.parse(path.read_text()).body:
                    if isinstance(node, ast.ClassDef):
                        found[node.name].append(str(path.relative_to(ROOT)))
    assert {name: paths for name, paths in found.items() if len(paths) > 1 and name not in SHARED} == {}, (
        "Rename the new class."
    )
