"""The Python examples of the queue's pages parse, and what they import from the queue exists."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path
from pkgutil import resolve_name

from tests import ROOT

PAGES = [ROOT / "jobs/README.md", *sorted((ROOT / "docs/queue").glob("*.md"))]
EXAMPLE = re.compile(r"```python\n(.*?)```", re.DOTALL)


def imported_names(page: Path) -> Iterator[str]:
    """Yields `module` or `module:name` for each import of the page's examples. Raises SyntaxError."""
    for code in EXAMPLE.findall(page.read_text()):
        for node in ast.walk(ast.parse(code, f"an example of {page.name}")):
            if isinstance(node, ast.Import):
                yield from (alias.name for alias in node.names)
            elif isinstance(node, ast.ImportFrom):
                yield from (f"{node.module}:{alias.name}" for alias in node.names)


def exists(name: str) -> bool:
    try:
        resolve_name(name)
    except (ImportError, AttributeError):
        return False
    return True


def test_the_examples_parse_and_import_only_what_the_queue_has() -> None:
    ours = [(page.name, name) for page in PAGES for name in imported_names(page) if re.match(r"jobs\b", name)]
    assert ("scheduled-jobs.md", "jobs.scheduler.job:Job") in ours
    assert [(page, name) for page, name in ours if not exists(name)] == [], "Correct the imports of these examples."
