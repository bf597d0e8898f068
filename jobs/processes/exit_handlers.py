"""Keeps a fork from running its parent's exit handlers, which would delete the parent's temporary folders, for example.

Python has no public way to do that, so this module uses private names of `atexit` and `weakref`.
"""

from __future__ import annotations

import atexit
import logging
import weakref
from typing import Any

from jobs.processes import exporters


def forget_inherited() -> None:
    """Leaves this process only the handlers that it registers from now on, and those that send what it has logged."""
    atexit._clear()
    finalize: Any = weakref.finalize
    for finalizer in list(finalize._registry):
        finalizer.atexit = False
    finalize._registered_with_atexit = False  # the next finalizer registers the handler that calls them
    atexit.register(logging.shutdown)
    atexit.register(exporters.send_the_rest)
