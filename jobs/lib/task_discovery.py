"""Finds the modules in which a project keeps its tasks, without importing them."""

from __future__ import annotations

import os
from collections.abc import Iterator
from importlib.util import find_spec
from pathlib import Path

from django.apps import apps

from jobs.conf import settings

NOT_SEARCHED = {"__pycache__", "migrations", "tasks", "tests"}  # tasks/ is read as a whole


def task_modules() -> dict[str, Path]:
    """Returns tasks.py and the files below tasks/ by their modules' names.

    It looks in each app and beside the root URLconf, and in their packages.
    """
    modules = {}
    for package, folder in _packages().items():
        for file in _find_task_files(folder):
            parts = file.relative_to(folder).with_suffix("").parts
            if all(part.isidentifier() for part in parts):  # not an editor's copy
                modules[".".join([package, *parts]).removesuffix(".__init__")] = file
    return modules


def _find_task_files(folder: Path) -> Iterator[Path]:
    for path, folders, files in os.walk(folder):  # lists each folder once, and follows no links
        current = Path(path)
        if current != folder and not any(name.endswith(".py") for name in files):
            folders.clear()
        if "tasks.py" in files:
            yield current / "tasks.py"
        if "tasks" in folders:
            yield from sorted(current.glob("tasks/**/*.py"))
        folders[:] = sorted(name for name in folders if name.isidentifier() and name not in NOT_SEARCHED)


def _packages() -> dict[str, Path]:
    others = [app for app in apps.get_app_configs() if app.name != "jobs" and not app.name.startswith("django.")]
    packages = {app.name: Path(app.path) for app in others}
    project = str(getattr(settings, "ROOT_URLCONF", "")).rpartition(".")[0]
    spec = find_spec(project) if project else None
    if spec and spec.submodule_search_locations:
        packages[project] = Path(next(iter(spec.submodule_search_locations)))
    return packages
