"""Measures work in Python without a clock, for tests that compare a small case with a large one."""

import sys
from collections.abc import Callable
from typing import Any


def count_lines_run(work: Callable[[], object]) -> int:
    count = 0

    def trace(frame: Any, event: str, argument: Any) -> Any:
        nonlocal count
        count += event == "line"
        return trace

    earlier = sys.gettrace()
    sys.settrace(trace)
    try:
        work()
    finally:
        sys.settrace(earlier)
    return count
