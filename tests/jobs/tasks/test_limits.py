"""The limits of a task's arguments, and tasks that were stored beyond them."""

from io import StringIO
from typing import Any

import pytest
from django.core.management import call_command

from jobs.models import DeadLetter, Delivery
from jobs.worker.process.draining import drain
from tests.helpers.jobs.queue import effects, make_visible, rows
from tests.helpers.jobs.tasks.examples import write
from tests.helpers.jobs.tasks.outcomes import both_kinds


def nested(levels: int) -> Any:
    value: Any = "a"
    for level in range(levels):
        value = [value] if level % 2 else {"inner": value}
    return value


def test_an_argument_can_have_fifty_levels() -> None:
    assert write.get_result(write.enqueue(nested(50)).id).args == [nested(50)]
    endless: list[Any] = []
    endless += [endless, endless]
    for value in (nested(51), endless):
        with pytest.raises(ValueError, match="at most 50 levels"):
            write.enqueue(name=value)
    assert Delivery.objects.count() == 1


@pytest.mark.slow
def test_the_arguments_can_have_ten_megabytes() -> None:
    write.enqueue("a" * 9_999_900)
    with pytest.raises(ValueError, match="at most 10 MB"):
        write.enqueue("é" * 5_000_000)
    assert Delivery.objects.count() == 1


@pytest.mark.slow
@both_kinds
@pytest.mark.parametrize("levels", [600, 12_000])
def test_a_task_that_is_nested_too_deeply_becomes_a_dead_letter_that_operators_can_see(
    writer: Any, levels: int, staff: Any, deep_recursion: None
) -> None:
    bad = writer.enqueue("bad")
    kwargs = '{"unknown": ' + "[" * levels + "]" * levels + "}"
    rows("UPDATE jobs_message SET body = jsonb_set(body, '{kwargs}', %s::jsonb) RETURNING 1", kwargs)
    writer.enqueue("good")
    for _ in range(2):
        drain()
        make_visible()
    dead_letter = DeadLetter.objects.get()
    assert (dead_letter.event_id, effects()) == (bad.id, ["good"])

    commands = [
        ["tasks", "list"],
        ["journey", bad.id],
        ["dead_letters", "groups"],
        ["dead_letters", "list"],
        ["dead_letters", "show", str(dead_letter.pk)],
    ]
    for command in commands:
        call_command(*command, stdout=StringIO())
    client = staff("view_taskrecord", "view_deadletter", "view_journey", "redrive_deadletter", "discard_deadletter")
    pages = ["taskrecord/", f"taskrecord/?name={bad.id}", "deadletter/letters/", f"deadletter/{dead_letter.pk}/change/"]
    for page in pages:
        assert client.get(f"/admin/jobs/{page}", follow=True).status_code == 200
