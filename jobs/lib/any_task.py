"""Describes a task without importing the Tasks API, which is optional on Django 5.2."""

from typing import Any, Protocol, runtime_checkable


@runtime_checkable
class AnyTask(Protocol):
    """What `@task` returns."""

    @property
    def func(self) -> Any: ...
    @property
    def takes_context(self) -> bool: ...
    def enqueue(self, *args: Any, **kwargs: Any) -> Any: ...
    def get_backend(self) -> Any: ...
