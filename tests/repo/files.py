"""Lists the project's own files without git, which a ZIP download lacks."""

import os
from fnmatch import fnmatch
from functools import cache
from pathlib import Path

from tests import ROOT


def project_files(*patterns: str) -> list[str]:
    """Returns the paths from the root that match a pattern, or are in a folder of that name. `*` also matches `/`."""
    patterns = (*patterns, *(f"{folder}/*" for folder in patterns))
    return [name for name in _all_files() if any(fnmatch(name, pattern) for pattern in patterns)]


@cache
def _all_files() -> list[str]:
    names = []
    for folder, subfolders, files in os.walk(ROOT):
        parent = Path(folder).relative_to(ROOT)
        subfolders[:] = [name for name in subfolders if not _is_ignored(parent / name)]
        names += [str(parent / name) for name in files if not _is_ignored(parent / name)]
    return sorted(names)


def _is_ignored(path: Path) -> bool:
    """Follows .gitignore, whose patterns are names, or paths from the root. A virtualenv may have any name."""
    is_listed = any(fnmatch(path.name, pattern) or fnmatch(f"/{path}", pattern) for pattern in _ignored_patterns())
    return is_listed or (ROOT / path / "pyvenv.cfg").exists()


@cache
def _ignored_patterns() -> list[str]:
    return [".git", *(line.rstrip("/") for line in (ROOT / ".gitignore").read_text().split())]
