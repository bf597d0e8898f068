"""In random histories of a person's alerts, no email, summary, push or webhook is false, missed or repeated.

MODEL_EXAMPLES=1000 tries that many. A failed history prints its steps: to replay it, add them to KNOWN_CORNERS.
"""

import os

import pytest

from tests.helpers import soak
from tests.helpers.alerts.person.drawing import DAY, HOUR, draw_history
from tests.helpers.alerts.person.histories import PersonsHistory
from tests.helpers.alerts.person.site import PersonsSite
from tests.helpers.alerts.person.words import DAILY, EMAIL, IMMEDIATE, NEVER, PUSH, WAYS, WEBHOOK, WEEKLY
from tests.helpers.alerts.provider import provider
from tests.helpers.alerts.reference import COOLDOWN
from tests.helpers.alerts.simulation import SiteClock

__all__ = ["provider"]
pytestmark = [pytest.mark.django_db, pytest.mark.slow]

FIRST_SEED = soak.number(0, (soak.SEED - 1) * 100_000)
HISTORY_COUNT = int(os.environ.get("MODEL_EXAMPLES") or soak.number(16, 200))
BAROLO = "Barolo 2016"


def begin(frequency, *ways, target=5_000, **options):
    """Returns the steps after which, at 9 on a Tuesday, a person has one alert for a wine that costs $60."""
    return [
        ("begin", (EMAIL, *ways), DAY + 9 * HOUR),
        ("send_list", {BAROLO: 6_000, "Barolo 2015": 6_000}),
        ("age", 28 * DAY),
        ("choose_emails", frequency, frequency == WEEKLY),
        ("create", BAROLO, target, options),
    ]


REDUCE = ("change", BAROLO, 4_500)
KNOWN_CORNERS = {
    "a deletion before the summary": [
        *begin(DAILY),
        *[REDUCE, ("delete", BAROLO), ("wait", DAY), ("turn_on", BAROLO)],
    ],
    "unticking the last further wine": [
        *begin(IMMEDIATE, PUSH, WEBHOOK, any_vintage=True),
        *[REDUCE, ("tick", BAROLO, "any_vintage")],
    ],
    "unticking it while the email waits": [
        *begin(DAILY, PUSH, has_similar=True),
        *[REDUCE, ("tick", BAROLO, "has_similar")],
    ],
    "ticking the first further wine between the push and the summary": [
        *begin(DAILY, PUSH),
        *[REDUCE, ("tick", BAROLO, "any_vintage")],
    ],
    "ticking it while news waits for the end of a snooze": [
        *begin(IMMEDIATE),
        *[REDUCE, ("change", BAROLO, 6_000), ("snooze", BAROLO, DAY), REDUCE, ("tick", BAROLO, "any_vintage")],
    ],
    "a change to immediate emails before the summary": [
        *begin(DAILY),
        *[REDUCE, ("choose_emails", IMMEDIATE, False)],
    ],
    "a pause while the only channel is away": [
        *begin(NEVER, WEBHOOK),
        *[("set_away", (WEBHOOK,)), REDUCE, ("pause", BAROLO), ("set_away", ()), ("turn_on", BAROLO)],
    ],
    "a price goes up and down while its email waits": [
        *begin(IMMEDIATE),
        *[("set_away", WAYS), REDUCE, ("change", BAROLO, 6_000), REDUCE, ("set_away", ())],
    ],
    "a sale ends and begins again before the summary": [
        *begin(DAILY, target=None),
        *[REDUCE, ("change", BAROLO, 6_000), ("wait", HOUR), REDUCE, ("wait", 7 * DAY)],
    ],
}


@pytest.fixture
def history(_no_cooldown, settings, provider, monkeypatch):
    settings.ALERT_COOLDOWN = COOLDOWN
    return PersonsHistory(PersonsSite(SiteClock(monkeypatch), provider, monkeypatch))


@pytest.mark.parametrize("corner", KNOWN_CORNERS)
def test_a_person_hears_each_news_once_in_known_corners(history, corner):
    history.live([*KNOWN_CORNERS[corner], ("wait", 2 * DAY)])
    assert history.person.seen.keys() <= {*WAYS, DAILY, WEEKLY}, "the model was in no doubt"
    assert history.person.seen


@pytest.mark.sampled
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + HISTORY_COUNT))
def test_no_message_is_false_missed_or_repeated(history, seed):
    history.live(draw_history(seed))
