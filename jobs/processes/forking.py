"""Forks this process, and takes from the copy what belongs to the original."""

from __future__ import annotations

import gc
import os
import random
import sys
from collections.abc import Callable, Collection
from typing import Any, NoReturn

from jobs.processes import exit_handlers, exporters, own_files, start_method


class _Prepared:
    pid = 0  # of the process that is ready to be forked
    generators: list[Any] = []  # of random numbers


def fork(run: Callable[[], NoReturn], files: Collection[int]) -> int:
    """Calls `run` in a copy of this process, which keeps only `files` of our own. Returns its process id."""
    if _Prepared.pid != os.getpid():
        _prepare()
    was_exporting = bool(exporters.threads())
    if pid := os.fork():
        return pid
    try:
        own_files.close_all(keep=files)
        exit_handlers.forget_inherited()
        exporters.detach_from_parent()
        if was_exporting:
            start_method.overlook_inherited_sockets()
        for generator in _Prepared.generators:
            _seed(generator)
        run()
    finally:
        os._exit(1)


def _prepare() -> None:
    """Finds the generators, and keeps the garbage collector from copying the memory that forks share."""
    gc.collect()  # first, so that frozen garbage stays: each fork would fill its gaps, and so copy their pages
    if not _Prepared.pid:
        gc.unfreeze()  # frozen objects are not listed. A fork has the generators among them from its parent
    kinds: tuple[type, ...] = (random.Random,)
    if numpy_random := sys.modules.get("numpy.random"):
        kinds += (numpy_random.BitGenerator,)
    # Not `isinstance`, which would evaluate lazy objects.
    _Prepared.generators += [each for each in gc.get_objects() if issubclass(type(each), kinds)]
    _Prepared.pid = os.getpid()
    gc.freeze()


def _seed(generator: Any) -> None:
    if isinstance(generator, random.Random):
        generator.seed()
    else:
        generator.state = type(generator)().state
