"""Reading the command that asks for an email about alerts."""

from types import SimpleNamespace
from typing import Any

import pytest

from alerts.deliver.email.handler import notification_ids
from jobs.errors import PermanentError


def command(*, also: object) -> Any:
    return SimpleNamespace(body={"also": also}, number=lambda _: 1)


def test_further_notifications_follow_the_first() -> None:
    assert notification_ids(command(also=[7, 8])) == [1, 7, 8]


@pytest.mark.parametrize("also", ["7", ["7"], [7, None]])
def test_further_notifications_must_be_a_list_of_numbers(also: object) -> None:
    with pytest.raises(PermanentError):
        notification_ids(command(also=also))
