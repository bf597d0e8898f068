"""Finds commands of other apps that have the name of one of the queue's. Django would silently hide one of the two."""

from collections.abc import Iterable
from pathlib import Path
from pkgutil import iter_modules
from typing import Any

from django.apps import AppConfig, apps
from django.core.checks import CheckMessage, Warning, register


@register()
def check_command_names(**_: Any) -> Iterable[CheckMessage]:
    installed, queue = list(apps.get_app_configs()), apps.get_app_config("jobs")
    names = _list_commands(queue)
    for app in installed:
        if app is queue:
            continue
        first, hidden = sorted((app, queue), key=installed.index)
        for name in sorted(names & _list_commands(app)):
            yield Warning(
                f"The command {name} of {first.name} hides that of {hidden.name}.",
                hint="To use both, add a command of another name to one of your apps, with the line"
                f" `from {hidden.name}.management.commands.{name} import Command`. Then silence this check.",
                id="jobs.W009",
            )


def _list_commands(app: AppConfig) -> set[str]:
    folder = Path(app.path, "management", "commands")
    return {module.name for module in iter_modules([str(folder)]) if not module.name.startswith("_")}
