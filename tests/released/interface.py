"""Lists what users of a release rely on.

`interface.txt` is this file's output in a checkout of that release: `PYTHONPATH=. python …/interface.py …/offered.txt`.
`offered.txt` names what its manual, recipes and migrations offer for import: a module and its names in each line,
with members behind a colon, after `:-` if users never call the name itself.
"""

import inspect
import os
import re
import sys
from argparse import ArgumentParser
from collections.abc import Callable, Iterator
from enum import Enum
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path

import django
from django.core.management import get_commands, load_command_class
from django.core.management.base import BaseCommand
from django.urls import URLResolver, get_resolver

APPS = ("jobs", "pricing", "alerts", "winecellar")


def list_interface(root: Path) -> Iterator[str]:
    yield from (f"address /{address}" for address in _addresses(get_resolver()))
    common = set(_arguments(BaseCommand().create_parser("", "")))
    for name, app in get_commands().items():
        if app.split(".")[0] in APPS:
            yield f"command {name}"
            arguments = set(_arguments(load_command_class(app, name).create_parser("", name))) - common
            yield from (f"command {name} {argument}" for argument in arguments)
    yield from (f"make {name}" for name in re.findall(r"(?m)^([a-z][\w-]*):(?!=)", (root / "Makefile").read_text()))
    for module in filter(find_spec, ["winecellar.settings", "jobs.default_settings"]):
        yield from (f"setting {name}" for name in vars(import_module(module)) if re.match("[A-Z]{2}", name))


def list_names(offered: Path) -> Iterator[str]:
    """Yields each name, its arguments (`*` if only by keyword, `=` if optional), and the members of a class."""
    for line in offered.read_text().splitlines():
        module, *names = line.split()
        for name in names:
            path, _, members = name.partition(":")
            found = getattr(import_module(module), path)
            is_called = (
                callable(found)
                and not members.startswith("-")
                and not (isinstance(found, type) and issubclass(found, Enum))
            )
            yield " ".join([f"name {module}.{path}", *(_parameters(found) if is_called else [])])
            for member in filter(None, members.strip("-").split(",")):
                value = getattr(found, member)
                yield " ".join(
                    [f"member {module}.{path}.{member}", *(_parameters(value) if inspect.isfunction(value) else [])]
                )


def _parameters(function: Callable[..., object]) -> Iterator[str]:
    try:
        parameters = inspect.signature(function).parameters.values()
    except ValueError:  # an exception without arguments of its own
        return
    for each in parameters:
        if each.kind not in (each.POSITIONAL_ONLY, each.VAR_POSITIONAL, each.VAR_KEYWORD):
            yield "*" * (each.kind is each.KEYWORD_ONLY) + each.name + "=" * (each.default is not each.empty)


def _addresses(resolver: URLResolver) -> Iterator[str]:
    """Yields URL patterns without the names of their parameters."""
    for entry in resolver.url_patterns:
        pattern = re.sub(r"\?P<\w+>|:\w+(?=>)", "", str(entry.pattern))
        yield from (pattern + rest for rest in (_addresses(entry) if isinstance(entry, URLResolver) else [""]))


def _arguments(parser: ArgumentParser) -> Iterator[str]:
    for action in parser._actions:
        yield from (flag for flag in action.option_strings if action.dest != "help")
        for choice in action.choices or ():
            yield " ".join([*action.option_strings[-1:], str(choice)])
            if isinstance(action.choices, dict) and isinstance(action.choices[choice], ArgumentParser):
                yield from (f"{choice} {argument}" for argument in _arguments(action.choices[choice]))


if __name__ == "__main__":
    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "winecellar.settings")
    django.setup()
    print(*sorted({*list_interface(Path.cwd()), *list_names(Path(sys.argv[1]))}), sep="\n")
