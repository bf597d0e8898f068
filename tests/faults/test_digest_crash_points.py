"""Tests a week of digests at each crash point: the next run completes the rest, and each person gets exactly one
digest.
"""

import pytest

from alerts.models import Digest
from jobs.models import LoggedMessage
from tests.faults.crash import Points, sweep
from tests.helpers.alerts.digests import fell, make, watcher

pytestmark = [
    pytest.mark.sampled,
    pytest.mark.django_db(transaction=True),
    pytest.mark.filterwarnings("ignore:This process .* is multi-threaded:DeprecationWarning"),
]
PEOPLE = 5


@pytest.mark.expensive
def test_a_week_dies_at_every_point(settings: pytest.FixtureRequest) -> None:
    settings.DIGEST_CHUNK = 2  # type: ignore[attr-defined]
    fell()
    people = {watcher(f"p{number}").user_id for number in range(PEOPLE)}

    def act(points: Points) -> None:
        make()

    def each_digest_has_its_command() -> None:
        made = set(Digest.objects.values_list("pk", flat=True))
        asked = [message.body["digest_id"] for message in LoggedMessage.objects.filter(type="send_digest_email")]
        assert sorted(asked) == sorted(made)

    def everybody_has_one(where: str) -> None:
        each_digest_has_its_command()
        assert sorted(Digest.objects.values_list("user_id", flat=True)) == sorted(people), where

    sweep(
        act=act,
        check_after_crash=each_digest_has_its_command,
        recover=make,
        check_end=everybody_has_one,
    )
