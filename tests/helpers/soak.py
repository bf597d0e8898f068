"""Says how many examples a `sampled` test tries: a few, or all of them in `make soak` and `make test-all`."""

from __future__ import annotations

import os
import random
from collections.abc import Sequence
from typing import TypeVar

T = TypeVar("T")

SUITE = os.environ.get("SUITE") or ("soak" if os.environ.get("SOAK") == "1" else "test")
# Whether `sampled` tests have their full size.
SOAK = SUITE in ("soak", "all")
SEED = int(os.environ.get("SEED") or 1)


def choose(items: Sequence[T], count: int) -> list[T]:
    """Returns all items at full size, otherwise `count` of them, in their order."""
    return list(items) if SOAK else sample(items, count)


def number(in_test: int, in_soak: int) -> int:
    """Returns how many examples a `sampled` test tries."""
    return in_soak if SOAK else in_test


def sample(items: Sequence[T], count: int) -> list[T]:
    """Returns the same items in every run, in their order."""
    chosen = random.Random(SEED).sample(range(len(items)), min(count, len(items)))
    return [items[index] for index in sorted(chosen)]
