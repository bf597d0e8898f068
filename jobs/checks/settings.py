"""Finds settings that the queue would ignore or misread."""

from collections.abc import Iterable
from difflib import get_close_matches
from typing import Any

from django.core.checks import CheckMessage, Error, Warning, register

from jobs.conf import DEFAULTS, MODULES, PREFIX, fits, is_for_the_queue, project


@register()
def check_setting_types(**_: Any) -> Iterable[CheckMessage]:
    for name, default in DEFAULTS.items():
        kind = "Path" if default is None else type(default).__name__
        if hasattr(project, PREFIX + name):
            if not fits(name, getattr(project, PREFIX + name)):
                yield Error(f"{PREFIX}{name} must be of type {kind}.", id="jobs.E029")
        elif hasattr(project, name):
            yield from _check_plain_setting(name, getattr(project, name), kind)


def _check_plain_setting(name: str, value: object, kind: str) -> Iterable[CheckMessage]:
    hint = f"If the setting is not meant for the queue, set {PREFIX}{name} = {DEFAULTS[name]!r}."
    if not fits(name, value):
        yield Warning(
            f"The queue ignores the setting {name}, because it is not of type {kind}.", hint=hint, id="jobs.W004"
        )
    elif _may_be_a_mistyped_module(name, value):
        yield Warning(
            f"The queue ignores the setting {name}, because there is no module {value}.", hint=hint, id="jobs.W004"
        )


def _may_be_a_mistyped_module(name: str, value: object) -> bool:
    """Returns whether a value looks like a wrong path of a module. One without a dot is the project's own."""
    return name in MODULES and "." in str(value) and not is_for_the_queue(name, value)


@register()
def check_setting_names(**_: Any) -> Iterable[CheckMessage]:
    for name in (each.removeprefix(PREFIX) for each in dir(project) if each.startswith(PREFIX)):
        if name not in DEFAULTS and (similar := get_close_matches(name, DEFAULTS, 1, 0.65)):
            yield Warning(
                f"The queue has no setting {PREFIX}{name}.", hint=f"Did you mean {PREFIX}{similar[0]}?", id="jobs.W005"
            )
