"""Lets an effect that only waits for an answer give its place to another. The worker sets `on_release` for it."""

from __future__ import annotations

import threading

current_effect = threading.local()  # the one that this thread performs


def release_slot() -> None:
    """Frees the `at_once` slot of this thread's effect, so that another can begin. Does nothing outside a worker."""
    if on_release := getattr(current_effect, "on_release", None):
        on_release()
