"""Names a private interface that a new release of a library has dropped, in place of an obscure error later on.

jobs/checks/libraries.py lists most of those that the queue uses. This module lists the ones without which Django would
not get as far as its system checks.
"""

from collections.abc import Callable, Iterator
from importlib.util import find_spec
from inspect import unwrap
from pkgutil import resolve_name

import django
from django.core.checks import CheckMessage, Error
from django.core.exceptions import ImproperlyConfigured

from jobs.conf import settings

NEEDED_TO_START = [
    "django.conf:Settings.is_overridden",
    "django.contrib.admin.utils:quote",
    "django.contrib.admin.utils:unquote",
    "django.db.backends.base.base:BaseDatabaseWrapper.display_name",
    "django.db.backends.base.base:BaseDatabaseWrapper.timezone_name",
    "django.db.backends.base.base:BaseDatabaseWrapper.wrap_database_errors",
    "django.db.backends.utils:CursorDebugWrapper",
    "django.db.backends.utils:CursorWrapper",
    "django.db.models.fields.json:KeyTextTransform",
    "django.utils.functional:LazyObject",
]


def require_for_start() -> None:
    """Raises ImproperlyConfigured with the check's message if the queue cannot be loaded or checked."""
    missing = [_describe_missing(package, path) for package, path in _list_needed() if not _exists(path)]
    if missing:
        raise ImproperlyConfigured("\n".join(map(str, missing)))


def _list_needed() -> Iterator[tuple[str, str]]:
    """Yields the package and the path of each interface. Those of tasks are where jobs/tasks/api.py finds them."""
    for path in NEEDED_TO_START:
        yield "Django", path
    if django.VERSION >= (6, 0):
        yield "Django", "django.tasks.base:DEFAULT_TASK_QUEUE_NAME"
        yield "Django", "django.tasks.base:TaskResult._return_value"
        yield "Django", "django.utils.json:normalize_json"
    elif _uses_our_task_backend() and find_spec("django_tasks"):
        yield "django-tasks", "django_tasks.base:DEFAULT_TASK_QUEUE_NAME"
        yield "django-tasks", "django_tasks.base:TaskResult._return_value"
        yield "django-tasks", "django_tasks.utils:normalize_json"


def _uses_our_task_backend() -> bool:
    backends = getattr(settings, "TASKS", {}).values()
    return any(backend.get("BACKEND", "").startswith("jobs.") for backend in backends)


def _exists(path: str) -> bool:
    try:
        resolve_name(path)
    except (ImportError, AttributeError):
        return False
    return True


def report_missing(package: str, owner: object, *attributes: str) -> Iterator[CheckMessage]:
    """Yields an error for each of these attributes that a module, a class or an instance lacks."""
    owner_name = getattr(owner, "__name__", type(owner).__name__)
    for attribute in attributes:
        if not hasattr(owner, attribute):
            yield _describe_missing(package, f"{owner_name}.{attribute}")


def report_unused(package: str, function: Callable[..., object], *attributes: str) -> Iterator[CheckMessage]:
    """Yields an error for each attribute that a function no longer names. It is for those that only instances have."""
    code = unwrap(function).__code__
    for attribute in attributes:
        if attribute not in (*code.co_names, *code.co_consts):
            yield _describe_missing(package, f"{attribute} in {function.__qualname__}")


def _describe_missing(package: str, name: str) -> CheckMessage:
    return Error(
        f"This version of {package} has no {name}, a private interface that we depend on.",
        hint=f"Install an earlier version of {package}, or upgrade the package that needs it.",
        id="jobs.E030",
    )
