"""Lists what users of a release rely on. `interface.txt` is this file's output in a checkout of that release."""

import os
import re
from argparse import ArgumentParser
from collections.abc import Iterator
from importlib import import_module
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
    yield from (f"setting {name}" for name in vars(import_module("winecellar.settings")) if re.match("[A-Z]{2}", name))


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
    print(*sorted(set(list_interface(Path.cwd()))), sep="\n")
