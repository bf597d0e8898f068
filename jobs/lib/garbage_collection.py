"""Keeps Python's garbage collector from going through objects that it cannot free."""

from __future__ import annotations

import gc
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def gc_disabled() -> Iterator[None]:
    """Turns the garbage collector off for a limited amount of work that creates very many small objects.

    All threads would wait while it scans them. Threads that do this at once leave the collector as it was.
    """
    if not gc.isenabled():  # another thread may turn it on at any moment, and we must not undo that
        yield
        return
    gc.disable()
    try:
        yield
    finally:
        gc.enable()


@contextmanager
def loading_code() -> Iterator[None]:
    """Turns the garbage collector off while a process starts, and exempts what it has loaded from later collections.

    Loading leaves little garbage, yet the collector would go through all modules again and again, and at the exit.
    """
    with gc_disabled():
        yield
        gc.freeze()


def freeze_loaded_objects() -> None:
    """Exempts the loaded code from garbage collection. Call it once, when a long-running process is ready."""
    gc.collect()
    gc.freeze()
