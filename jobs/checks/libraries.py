"""Notices when a new release of a library drops a private method that we override, which would fail silently."""

from collections.abc import Iterable, Iterator
from typing import Any

from django.core.checks import CheckMessage, Error, register
from urllib3.connection import HTTPConnection


@register()
def check_urllib3(**_: Any) -> Iterable[CheckMessage]:
    return list(report_missing_methods("urllib3", HTTPConnection, "_new_conn"))  # lib/http/connections.py


def report_missing_methods(package: str, base_class: type, *methods: str) -> Iterator[CheckMessage]:
    for method in methods:
        if not hasattr(base_class, method):
            yield Error(
                f"This version of {package} has no {base_class.__name__}.{method}, on which a safety limit depends.",
                hint=f"Install an earlier version of {package}, or upgrade the package that needs it.",
                id="jobs.E030",
            )
