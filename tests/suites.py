"""Decides which tests a run has, in which order, and how many examples they try. SUITE names the run.

test   `make test`: the quick tests
ci     `make test SUITE=ci`: also the promises, all ordinary cases and, with TURN, its tests that take minutes
soak   `make soak`: the long tests at full size until the time is up; with TURN, the rest of that turn
all    `make test-all`: everything at full size

The markers are described in pyproject.toml. A property test (Hypothesis) counts as `sampled`: it tries 30 examples, or
200 at full size, unless it sets a number.
"""

from __future__ import annotations

import os
import random
import time
import zlib
from collections.abc import Sequence
from typing import TypeVar

import pytest

T = TypeVar("T")

SUITE = os.environ.get("SUITE") or ("soak" if os.environ.get("SOAK") == "1" else "test")
# Whether `sampled` tests have their full size.
SOAK = SUITE in ("soak", "all")
SEED = int(os.environ.get("SEED") or 1)
# Seconds since the epoch at which no further test of the soak starts.
DEADLINE = float(os.environ.get("SOAK_DEADLINE") or "inf")
# Each long test belongs to one of these turns. CI takes the next one each day.
TURNS = 7
TURN = int(os.environ["TURN"]) % TURNS if os.environ.get("TURN") else None
NO_TIME, OTHER_TURN = "the time is used up", "another turn"
# Slow folders start first, so that no process runs them alone at the end.
SLOW_FOLDERS = ("faults", "processes", "browser", "replicas", "chaos", "demo", "hosts", "package", "deployment")


def choose(items: Sequence[T], count: int) -> list[T]:
    """Returns all items at full size, otherwise `count` of them, in their order."""
    return list(items) if SOAK else _sample(items, count)


def number(in_test: int, in_soak: int) -> int:
    """Returns how many examples a `sampled` test tries."""
    return in_soak if SOAK else in_test


def select(items: list[pytest.Item]) -> list[pytest.Item]:
    """Returns the tests of this run, in their order."""
    quick = {item for item in items if not _has(item, "soak")} - _further_cases(items)
    if SUITE == "test":
        return _slow_folders_first([item for item in items if item in quick])
    if SUITE == "ci":
        in_ci = [item for item in items if item in quick or _is_always_in_ci(item) or _starts_with_ci(item)]
        return _longest_first(_slow_folders_first(in_ci))
    if SUITE == "all":
        return _longest_first(_slow_folders_first(items))
    if TURN is None:
        return _shuffle_files([item for item in items if _has(item, "soak", "cases") or _is_sampled(item)])
    return _shuffle_files([item for item in items if _takes_turns(item) and not _starts_with_ci(item)])


def skip_unless_due(item: pytest.Item) -> None:
    """Skips a test that belongs to another turn, or that could not end before the deadline."""
    needs_its_turn = SUITE == "soak" or (SUITE == "ci" and _starts_with_ci(item))
    if needs_its_turn and TURN not in (None, turn_of(item.nodeid)):
        pytest.skip(OTHER_TURN)
    if time.time() + 60 * _minutes(item) > DEADLINE:
        pytest.skip(NO_TIME)


def turn_of(test_id: str) -> int:
    """Depends on the name alone, so a test keeps its turn when others are added."""
    return zlib.crc32(test_id.encode()) % TURNS


def folder_of(test_id: str) -> str:
    """Returns the name of the folder with the test's file."""
    return test_id.partition("::")[0].split("/")[-2]


def _has(item: pytest.Item, *markers: str) -> bool:
    return any(item.get_closest_marker(name) for name in markers)


def _is_always_in_ci(item: pytest.Item) -> bool:
    has_slow_cases = _has(item, "cases") and _has(item, "processes")
    return _has(item, "promise") or not (_has(item, "soak") or has_slow_cases)


def _starts_with_ci(item: pytest.Item) -> bool:
    """In its turn, a test that takes minutes runs beside the others, since no time may be left after them."""
    return TURN is not None and _minutes(item) > 0


def _takes_turns(item: pytest.Item) -> bool:
    return _is_sampled(item) or not _is_always_in_ci(item)


def _is_sampled(item: pytest.Item) -> bool:
    return _has(item, "sampled") or getattr(getattr(item, "obj", None), "is_hypothesis_test", False)


def _minutes(item: pytest.Item) -> int:
    marker = item.get_closest_marker("soak")
    return marker.kwargs.get("minutes", 0) if marker else 0


def _sample(items: Sequence[T], count: int) -> list[T]:
    chosen = random.Random(SEED).sample(range(len(items)), min(count, len(items)))
    return [items[index] for index in sorted(chosen)]


def _further_cases(items: list[pytest.Item]) -> set[pytest.Item]:
    """Returns the cases that `cases` keeps out of `make test`."""
    of_test: dict[str, list[pytest.Item]] = {}
    for item in items:
        if _has(item, "cases"):
            of_test.setdefault(item.nodeid.partition("[")[0], []).append(item)
    further: set[pytest.Item] = set()
    for cases in of_test.values():
        marker = cases[0].get_closest_marker("cases")
        assert marker is not None
        further |= {*cases} - {*_sample(cases, *marker.args)}
    return further


def _slow_folders_first(items: list[pytest.Item]) -> list[pytest.Item]:
    place = {name: index for index, name in enumerate(SLOW_FOLDERS)}
    return sorted(items, key=lambda item: place.get(folder_of(item.nodeid), len(place)))


def _longest_first(items: list[pytest.Item]) -> list[pytest.Item]:
    return sorted(items, key=_minutes, reverse=True)


def _shuffle_files(items: list[pytest.Item]) -> list[pytest.Item]:
    files = list(dict.fromkeys(item.path for item in items))
    random.Random(SEED).shuffle(files)
    place = {path: index for index, path in enumerate(files)}
    return sorted(items, key=lambda item: place[item.path])
