"""Finds the poison messages of a batch that has failed: those that the route's `check` refuses.

Halving the batch would find them too, but takes about three transactions for each.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress

from django.db import transaction

from jobs.errors import PermanentError
from jobs.messages import Message
from jobs.worker.handler_calls import HANDLER_ERRORS
from jobs.worker.transactional.batch_sizes import SlowBatchError, TimedBatch


def find_poison(check: Callable[[Message], object], messages: Sequence[Message]) -> dict[Message, PermanentError]:
    """Returns the messages for which `check` raises PermanentError. A slow check sees only the first messages."""
    poison = {}
    with transaction.atomic():
        with suppress(SlowBatchError):
            for message in TimedBatch(messages):
                error = _find_refusal(check, message)
                if error is not None:
                    poison[message] = error
        transaction.set_rollback(True)  # a statement of the check may have failed
    return poison


def _find_refusal(check: Callable[[Message], object], message: Message) -> PermanentError | None:
    try:
        check(message)
    except PermanentError as error:
        return error
    except HANDLER_ERRORS:
        pass  # any other error says nothing about the message, so the handler decides
    return None
