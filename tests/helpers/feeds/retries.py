"""Repeats a request after a 503, as merchants should. On a slow machine another request may hold the row for longer
than FEED_LOCK_TIMEOUT, which is a valid 503; losing the request or recording it twice would be an error."""

import time
from collections.abc import Callable
from typing import TypeVar

from tests.helpers.time_limits import WAIT_TIMEOUT

PAUSE = 0.1
Answer = TypeVar("Answer")


def until_taken(
    send: Callable[[], Answer], status: Callable[[Answer], int], asks_to_wait: Callable[[Answer], str | None]
) -> Answer:
    """The first answer that is not 503. Each 503 must say when to come again."""
    deadline = time.monotonic() + WAIT_TIMEOUT
    while True:
        answer = send()
        if status(answer) != 503:
            return answer
        assert int(asks_to_wait(answer) or 0) >= 1, "a 503 without Retry-After"
        assert time.monotonic() < deadline, "still 503"
        time.sleep(PAUSE)
