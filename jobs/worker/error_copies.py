"""Carries an error from a child process to the worker.

Many errors cannot be pickled, and unpickling one would import the task's code. So the worker gets a description, and
makes a copy from it that has the same name, text and traceback, and is retried in the same way.
"""

from __future__ import annotations

import signal
import traceback
from typing import NamedTuple

from jobs import errors
from jobs.processes import sigterm
from jobs.worker import full_disk
from jobs.worker.retries import CRASHES, FailureKind, classify, positive_number, reason_of, shortest_wait

# The classes that decide what follows an error, the most specific first.
DECISIVE_CLASSES = (
    errors.PermanentError,
    errors.RejectedError,
    errors.AwayError,
    errors.ThrottledError,
    errors.OlderCodeError,
    errors.TransientError,
    errors.ChildDiedError,
)


class ErrorCopy(Exception):  # noqa: N818  (each copy has the name of its original)
    """An error that was raised in another process."""

    traceback_text: str


class ErrorDescription(NamedTuple):
    module: str
    qualified_name: str
    reason: str
    traceback_text: str
    base: type[Exception]
    retry_after: float
    max_receives: float | None
    is_caused_by_sigterm: bool

    def make_copy(self) -> ErrorCopy:
        names = {"__module__": self.module, "__qualname__": self.qualified_name}
        error_class = type(self.qualified_name.rpartition(".")[2], (ErrorCopy, self.base), names)
        copy: ErrorCopy = error_class(self.reason)
        vars(copy).update(
            traceback_text=self.traceback_text, retry_after=self.retry_after, max_receives=self.max_receives
        )
        if self.is_caused_by_sigterm:
            vars(copy)["returncode"] = -signal.SIGTERM
        return copy


def describe(error: BaseException) -> ErrorDescription:
    return ErrorDescription(
        module=str(type(error).__module__),
        qualified_name=type(error).__qualname__,
        reason=reason_of(error),
        traceback_text=traceback_of(error),
        base=_base_of(error),
        retry_after=shortest_wait(error),
        max_receives=positive_number(error, "max_receives"),
        is_caused_by_sigterm=sigterm.has_caused(error),
    )


def traceback_of(error: BaseException) -> str:
    """Returns an error as Python prints it, also that of a copy."""
    if isinstance(error, ErrorCopy):
        return error.traceback_text
    return "".join(traceback.format_exception(error))


def _base_of(error: BaseException) -> type[Exception]:
    for base in DECISIVE_CLASSES:
        if isinstance(error, base):
            return base
    if full_disk.has_caused(error):
        return full_disk.FullDiskError
    if isinstance(error, CRASHES):
        return errors.ChildDiedError
    return errors.TransientError if classify(error) is FailureKind.TRANSIENT else Exception
