"""A message that cannot be read, or whose failure cannot be recorded, holds up no other."""

from typing import Any

import pytest

from jobs.errors import PermanentError
from jobs.messages import UNREADABLE
from jobs.models import DeadLetter, Delivery
from jobs.worker.process.draining import drain
from tests.helpers.jobs import routes
from tests.helpers.jobs.external import consumer, step  # noqa: F401
from tests.helpers.jobs.queue import effects, rows
from tests.helpers.jobs.refusals import refusing
from tests.helpers.waiting import wait_until


@pytest.mark.parametrize(("subscription", "type_"), [("strict", "thing.happened"), ("outside", "do_outside")])
def test_a_body_that_cannot_be_parsed_becomes_a_dead_letter_at_once(send: Any, subscription: str, type_: str) -> None:
    bad, good = send("a", "a", type_=type_)
    rows("""UPDATE jobs_message SET body = '{"n": 1e5000}' WHERE event_id = %s RETURNING 1""", bad)
    drain([subscription])
    dead_letter = DeadLetter.objects.get()
    assert (dead_letter.event_id, dead_letter.reason, dead_letter.receive_count) == (bad, UNREADABLE, 1)
    assert effects() == [good]


@pytest.mark.slow
def test_a_failure_that_cannot_be_recorded_holds_up_no_other_effect(send: Any, consumer: Any) -> None:  # noqa: F811
    performed = []

    def perform(task: dict[str, Any]) -> None:
        performed.append(task["seq"])
        if task["seq"] == 1:
            raise PermanentError("broken")

    def after_step(condition: Any) -> Any:
        step(consumer)
        return condition()

    routes.perform_with.append(perform)
    send("a", type_="do_outside")
    with refusing("jobs_deadletter", "22000"):
        wait_until(lambda: after_step(lambda: performed))
        later = send("a", "a", type_="do_outside")
        wait_until(lambda: after_step(lambda: sorted(effects()) == sorted(later)))
    for effect in consumer.executor._effects:
        effect.record_at = 0.0
    wait_until(lambda: after_step(DeadLetter.objects.exists))
    assert (sorted(performed), Delivery.objects.count()) == ([1, 2, 3], 0)
