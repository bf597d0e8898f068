"""Finds the modules in which a project keeps its tasks, without importing them."""

from __future__ import annotations

from importlib.util import find_spec
from pathlib import Path

from django.apps import apps

from jobs.conf import settings


def task_modules() -> dict[str, Path]:
    """Returns tasks.py and the files below tasks/ by their modules' names: of each app, and beside the root URLconf."""
    modules = {}
    for package, folder in _packages().items():
        for file in [*folder.glob("tasks.py"), *sorted(folder.glob("tasks/**/*.py"))]:
            parts = file.relative_to(folder).with_suffix("").parts
            if all(part.isidentifier() for part in parts):  # not an editor's copy
                modules[".".join([package, *parts]).removesuffix(".__init__")] = file
    return modules


def _packages() -> dict[str, Path]:
    packages = {app.name: Path(app.path) for app in apps.get_app_configs() if app.name != "jobs"}
    project = str(getattr(settings, "ROOT_URLCONF", "")).rpartition(".")[0]
    spec = find_spec(project) if project else None
    if spec and spec.submodule_search_locations:
        packages[project] = Path(next(iter(spec.submodule_search_locations)))
    return packages
