"""Plants a bug in the real code for one test: in a SQL statement or in a function's source."""

from __future__ import annotations
import __future__

import inspect
import textwrap
from collections.abc import Callable
from typing import Any

import pytest

Plant = Callable[[pytest.MonkeyPatch], None]


def replace_text(text: str, old: str, new: str) -> str:
    """Replaces text. Raises if nothing changes, since such a mutation would prove nothing."""
    if old not in text:
        raise LookupError(f"not there any more: {old!r}")
    return text.replace(old, new)


def edit_sql(module: Any, old: str, new: str, *statements: str) -> Plant:
    """Replaces text in constants of a module."""

    def plant(patch: pytest.MonkeyPatch) -> None:
        for name in statements:
            patch.setattr(module, name, replace_text(getattr(module, name), old, new))

    return plant


def edit_source(owner: Any, name: str, old: str, new: str) -> Plant:
    """Replaces a function or method by one with edited source."""

    def plant(patch: pytest.MonkeyPatch) -> None:
        function = getattr(owner, name)
        source = replace_text(textwrap.dedent(inspect.getsource(function)), old, new)
        flags = __future__.annotations.compiler_flag
        made: dict[str, Any] = {}
        exec(compile(source, f"<{name} with a bug>", "exec", flags), function.__globals__, made)
        patch.setattr(owner, name, made[name])

    return plant


def replace_attribute(owner: Any, name: str, value: Any) -> Plant:
    """Replaces an attribute."""
    return lambda patch: patch.setattr(owner, name, value)
