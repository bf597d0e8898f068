"""Defines the errors with which handlers classify a failure. Any other error is retried a limited number of times."""


class PermanentError(Exception):
    """The same input would always fail, for example against its schema. The message is dead-lettered at once."""


class TransientError(Exception):
    """The same input may succeed later.

    `retry_after`: the shortest wait in seconds that the other side asked for. `may_have_happened`: the other service
    had the whole request and its answer is unknown, so an external side effect may have happened.
    """

    retry_after: float = 0.0  # also for subclasses that do not call this constructor
    may_have_happened = False

    def __init__(self, reason: str, *, retry_after: float = 0.0, may_have_happened: bool = False) -> None:
        super().__init__(reason)
        self.retry_after = retry_after
        self.may_have_happened = may_have_happened


class AwayError(TransientError):
    """The other service is unavailable or refuses our credentials.

    The message uses no attempt until we have tried it for settings.OUTAGE_RETRY_PERIOD. The failure
    counts for the circuit breaker, unless only this message's destination is unavailable (`whole` is false).
    """

    whole = True

    def __init__(
        self, reason: str, *, retry_after: float = 0.0, whole: bool = True, may_have_happened: bool = False
    ) -> None:
        super().__init__(reason, retry_after=retry_after, may_have_happened=may_have_happened)
        self.whole = whole


class RejectedError(AwayError):
    """The other service rejects this message, perhaps for a reason that all messages share.

    Only this message waits. The monitor reports such messages together, with the reason.
    """

    def __init__(self, reason: str) -> None:
        super().__init__(reason, whole=False)


class ThrottledError(TransientError):
    """The other service asks for a short pause. It uses no attempt, and no circuit breaker counts it."""


class PostponedError(TransientError):
    """A task may not begin yet. It waits a moment, and neither an attempt nor a failure is counted."""


class OlderCodeError(TransientError):
    """This worker's code lacks the task. It uses no attempt until we have tried for settings.OUTAGE_RETRY_PERIOD."""


class NoConnectionError(TransientError):
    """Nothing raises this. Task results that release 0.5.0 has stored can name it, and `exception_class` imports it."""


class NotAttemptedError(Exception):
    """Tells a route's `after_failure` that the deployment has failed, not the message. The attempt does not count."""


class UnknownOutcomeError(TransientError):
    """The other service had the whole request, but its answer was lost, so the effect may have happened.

    It is tried again a few times after a pause, and then dead-lettered for an operator.
    """

    max_receives = 3

    def __init__(self, reason: str, *, retry_after: float = 60.0) -> None:
        super().__init__(reason, retry_after=retry_after, may_have_happened=True)


class RefusedError(PermanentError):
    """The other service will never accept anything for this recipient."""


class HandlerResultError(PermanentError):
    """A handler returned something that the queue cannot use: a coroutine that has not run, or too few tasks."""


class BrokenTransactionError(Exception):
    """A handler returned although its transaction can no longer be committed."""


class LeaseLostError(Exception):
    """Another worker has some deliveries of this batch by now. Nothing of it may be committed."""


class LockLostError(Exception):
    """A scheduled run no longer has its job's lock, and may not commit anything."""


class StoppedError(Exception):
    """The process should stop. A scheduled run ends between two chunks and is tried again without using an attempt."""


class TimeLimitError(Exception):
    """A task or a scheduled run has taken longer than it may."""


class TaskCancelledError(Exception):
    """Is the last error in the result of a task that was cancelled. Nothing raises it."""


class ChildDiedError(Exception):
    """The child process that ran a task has ended without an answer."""


class NotInTransactionError(Exception):
    """`publish` was called outside a transaction."""
