"""Scripts how the simulated email and payment providers behave: one behaviour per request, then `ok`. No Django.

    EmailScript("ok*3, 429:30, hang:8*2")
    PaymentScript("confirm: decline, ok; refund: 500*2")

`*2` repeats a behaviour. Of both providers:

    ok                   accepts the request
    hang:8               does nothing for eight seconds, then fails
    taken-hang:8         accepts the request, but does not respond for eight seconds
    reset, taken-reset   closes the connection before or after it accepts the request
    500, 503, 429:30     responds with this status, and with Retry-After if there are seconds

Of the email provider:

    drip                 accepts the email and sends a few bytes per second, for minutes
    garbage              accepts the email and responds with invalid JSON
    brownout:30          hangs and fails for 30 seconds, however many requests come

Of the payment provider, which repeats a 5xx for the same idempotency key, as Stripe does:

    decline              the card is declined
    taken-error          accepts the request and responds with 500
    pending              leaves the payment or refund in progress
    refund-fails         accepts the refund, which then fails at the bank
"""

from __future__ import annotations

import re
import threading
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass

EMAIL_BEHAVIOURS = {"ok", "hang", "taken-hang", "drip", "reset", "taken-reset", "garbage", "brownout"}
PAYMENT_BEHAVIOURS = {
    *("ok", "decline", "hang", "taken-hang", "reset", "taken-reset", "taken-error", "pending", "refund-fails"),
}
PAYMENT_REQUESTS = ("open", "confirm", "cancel", "refund", "reverse", "look", "card", "forget")
BROWNOUT_HANG_SECONDS = 8.0
_ENTRY = re.compile(r"([a-z-]+|[45]\d\d)(?::(\d+(?:\.\d+)?))?(?:\*(\d{1,4}))?")


@dataclass(frozen=True)
class Behaviour:
    """How a simulated server responds.

    `kind` is a behaviour's name or a status; `seconds` is how long it hangs, or the Retry-After.
    """

    kind: str = "ok"
    seconds: float | None = None

    @property
    def status(self) -> int | None:
        return int(self.kind) if self.kind.isdigit() else None

    @property
    def has_effect(self) -> bool:
        """Returns whether the provider carries out the request, whatever the client learns."""
        return self.status is None and self.kind not in {"hang", "reset"}


OK = Behaviour()


def parse_script(text: str, kinds: Collection[str] = EMAIL_BEHAVIOURS) -> list[Behaviour]:
    """Parses a script such as `ok*3, 429:30, hang:8*2`. Raises ValueError."""
    behaviours: list[Behaviour] = []
    for entry in filter(None, (entry.strip() for entry in text.split(","))):
        match = _ENTRY.fullmatch(entry)
        if match is None or not (match[1].isdigit() or match[1] in kinds):
            raise ValueError(f"Unknown behaviour {entry!r}. Use {', '.join(sorted(kinds))} or a status such as 503.")
        behaviours += [Behaviour(match[1], float(match[2]) if match[2] else None)] * int(match[3] or 1)
    return behaviours


class EmailScript:
    """Returns the next behaviour of the email provider. Thread-safe."""

    def __init__(
        self, text: str = "", *, hangs: float = BROWNOUT_HANG_SECONDS, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self._behaviours = parse_script(text)
        self._brownout = Behaviour("hang", hangs)
        self._brownout_until = 0.0
        self._clock = clock
        self._lock = threading.Lock()

    def next(self) -> Behaviour:
        with self._lock:
            if self._clock() < self._brownout_until:
                return self._brownout
            behaviour = self._behaviours.pop(0) if self._behaviours else OK
            if behaviour.kind == "brownout":
                self._brownout_until = self._clock() + (behaviour.seconds or 0.0)
                return self._brownout
            return behaviour


class PaymentScript:
    """Returns the next behaviour of the payment provider for each kind of request. Thread-safe."""

    def __init__(self, text: str = "") -> None:
        self._lock = threading.Lock()
        self._behaviours: dict[str, list[Behaviour]] = {}
        for part in filter(None, (part.strip() for part in text.split(";"))):
            request, _, script = part.partition(":")
            if request.strip() not in PAYMENT_REQUESTS:
                raise ValueError(f"Unknown kind of request {request!r}. Use {', '.join(PAYMENT_REQUESTS)}.")
            self._behaviours.setdefault(request.strip(), []).extend(parse_script(script, PAYMENT_BEHAVIOURS))

    def next(self, request: str) -> Behaviour:
        with self._lock:
            behaviours = self._behaviours.get(request)
            return behaviours.pop(0) if behaviours else OK
