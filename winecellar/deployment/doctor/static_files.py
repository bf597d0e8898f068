"""Checks that the static files are collected and current."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from django.conf import settings
from django.contrib.staticfiles import finders

from winecellar.deployment.doctor.finding import Finding, ok, warn


def check_static_files() -> Iterator[Finding]:
    if not settings.PRODUCTION or settings.STATIC_ROOT is None:
        yield ok("static-files", "served from the code, which is fine in development")
        return
    remedy = "Run manage.py collectstatic and restart the web server."
    if not (settings.STATIC_ROOT / "staticfiles.json").is_file():
        message = f"{settings.STATIC_ROOT} has no collected files, so browsers cannot cache styles and scripts."
        yield warn("static-files", message, remedy)
        return
    root = settings.STATIC_ROOT
    outdated = [name for name, source in _sources() if not _is_same(source, root / name)]
    if outdated:
        message = f"{len(outdated)} files in {settings.STATIC_ROOT} are from another release, such as {outdated[0]}."
        yield warn("static-files", f"{message} Pages look wrong.", remedy)
    else:
        yield ok("static-files", f"collected in {settings.STATIC_ROOT}")


def _sources() -> Iterator[tuple[str, Path]]:
    """Yields each static file once, from the first folder that has it."""
    names = set()
    for finder in finders.get_finders():
        for name, storage in finder.list([]):
            if name not in names:
                names.add(name)
                yield name, Path(storage.path(name))


def _is_same(source: Path, collected: Path) -> bool:
    return collected.is_file() and collected.read_bytes() == source.read_bytes()
