"""In random histories of a person's alerts, no email, summary, push or webhook is false, missed or repeated.

MODEL_EXAMPLES=1000 tries that many. A failed history prints its steps: to replay it, add them to KNOWN_CORNERS.
"""

import os
from datetime import timedelta

import pytest

from alerts.models import Notification
from pricing.offers.services import withdraw_offers
from pricing.sale_states import EndReason
from tests.helpers import soak
from tests.helpers.alerts.person.drawing import DAY, HOUR, draw_history
from tests.helpers.alerts.person.histories import PersonsHistory
from tests.helpers.alerts.person.site import PersonsSite
from tests.helpers.alerts.person.words import DAILY, EMAIL, IMMEDIATE, MALBECS, NEVER, PUSH, WAYS, WEBHOOK, WEEKLY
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
DROP = ("change", BAROLO, 4_000)
RISE = ("change", BAROLO, 6_000)
NEXT_DAY = ("wait", DAY)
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
    "a price that equals the target": [
        *begin(DAILY),
        ("change", BAROLO, 5_000),
    ],
    "a drop ends during a pause": [
        *begin(DAILY),
        *[REDUCE, NEXT_DAY, DROP, ("pause", BAROLO), NEXT_DAY, REDUCE, ("turn_on", BAROLO)],
    ],
    "a drop ends during a deletion": [
        *begin(DAILY),
        *[REDUCE, NEXT_DAY, DROP, ("delete", BAROLO), NEXT_DAY, REDUCE, ("turn_on", BAROLO)],
    ],
    "a drop outlasts a pause": [
        *begin(DAILY),
        *[REDUCE, NEXT_DAY, DROP, ("pause", BAROLO), NEXT_DAY, ("turn_on", BAROLO)],
    ],
    "a drop sells out before a pause, and the known price returns": [
        *begin(DAILY),
        *[REDUCE, NEXT_DAY, DROP, ("sell_out", BAROLO), ("pause", BAROLO), NEXT_DAY, REDUCE, ("turn_on", BAROLO)],
    ],
    "a drop sells out before a pause, and returns": [
        *begin(DAILY),
        *[REDUCE, NEXT_DAY, DROP, ("sell_out", BAROLO), ("pause", BAROLO), NEXT_DAY, DROP, ("turn_on", BAROLO)],
    ],
    "a drop ends in a rise, and the known price returns just before the summary": [
        *begin(DAILY),
        *[REDUCE, NEXT_DAY, ("wait", 20 * HOUR), DROP, RISE, REDUCE],
    ],
    "a reduction after the last day": [
        *begin(IMMEDIATE, PUSH),
        *[("choose_emails", IMMEDIATE, True), REDUCE, ("expire", BAROLO), ("change", BAROLO, 5_200), ("wait", 7 * DAY)],
    ],
    "an email on the last day, and then a weekly summary": [
        *begin(IMMEDIATE),
        *[("choose_emails", IMMEDIATE, True), REDUCE, ("expire", BAROLO), ("wait", 7 * DAY)],
    ],
    "the last day ends before the weekly summary": [
        *begin(WEEKLY),
        *[REDUCE, ("expire", BAROLO), ("wait", 14 * DAY)],
    ],
    "the last day ends before the news is left for the summary": [
        *begin(DAILY, PUSH),
        *[("stall", "sending"), REDUCE, ("expire", BAROLO)],
    ],
    "the last day ends while the mail server is away, and is removed": [
        *begin(IMMEDIATE),
        *[("set_away", WAYS), REDUCE, ("expire", BAROLO), ("set_away", ()), NEXT_DAY, ("turn_on", BAROLO)],
    ],
    "no summary comes for weeks after the last day": [
        *begin(DAILY, PUSH),
        *[REDUCE, ("expire", BAROLO), ("choose_emails", NEVER, False), ("wait", 9 * DAY)],
        ("choose_emails", DAILY, False),
    ],
    "a return and a drop wait together, and the drop ends": [
        *begin(DAILY),
        *[REDUCE, NEXT_DAY, RISE, REDUCE, DROP, REDUCE],
    ],
    "a pause while a push about two wines waits": [
        *begin(NEVER, PUSH, any_vintage=True),
        *[("set_away", (PUSH,)), ("send_list", {BAROLO: 4_500, "Barolo 2015": 4_400}), ("pause", BAROLO)],
        *[("set_away", ()), ("turn_on", BAROLO)],
    ],
    "weekly alerts without the weekly summary": [
        *begin(WEEKLY),
        *[("choose_emails", WEEKLY, False), REDUCE, ("read_pages",), ("wait", 7 * DAY)],
    ],
    "weekly alerts after leaving the weekly summary by its link": [
        *begin(WEEKLY),
        *[REDUCE, ("leave", "digest", False), ("wait", 7 * DAY)],
    ],
    "a Monday after unsubscribing from alerts": [
        *begin(IMMEDIATE),
        *[REDUCE, ("choose_emails", NEVER, True), ("read_pages",), ("wait", 7 * DAY)],
    ],
    "unsubscribing from alerts, and then from the rest": [
        *begin(WEEKLY, PUSH),
        *[REDUCE, ("leave", "alerts", True), ("wait", 7 * DAY)],
    ],
    "a return is held for six hours": [
        *begin(IMMEDIATE),
        *[REDUCE, RISE, REDUCE, ("read_pages",)],
    ],
    "a vintage's return is held for six hours": [
        *begin(IMMEDIATE, any_vintage=True),
        *[REDUCE, RISE, REDUCE, ("read_pages",)],
    ],
    "the former mailbox uses its links": [
        *begin(IMMEDIATE),
        *[("change_address",), REDUCE],
    ],
    "a change of currency while news waits for a summary": [
        *begin(DAILY),
        *[REDUCE, ("change_currency", BAROLO)],
    ],
    "Undo during a snooze": [
        *begin(IMMEDIATE),
        *[("snooze", BAROLO, DAY), ("regret", BAROLO, "resume"), ("regret", BAROLO, "pause"), REDUCE],
    ],
    "the weekly summary is off for two weeks": [
        *begin(WEEKLY),
        *[REDUCE, ("choose_emails", WEEKLY, False), ("wait", 14 * DAY), ("choose_emails", WEEKLY, True)],
        ("wait", 7 * DAY),
    ],
}


@pytest.fixture
def history(_no_cooldown, settings, provider, monkeypatch):
    settings.ALERT_COOLDOWN = COOLDOWN
    return PersonsHistory(PersonsSite(SiteClock(monkeypatch), provider, monkeypatch))


@pytest.mark.cases(12)
@pytest.mark.parametrize("corner", KNOWN_CORNERS)
def test_a_person_hears_each_news_once_in_known_corners(history, corner):
    history.live([*KNOWN_CORNERS[corner], ("wait", 2 * DAY)])
    assert history.person.seen.keys() <= {*WAYS, DAILY, WEEKLY}, "the model was in no doubt"
    assert history.person.seen


@pytest.mark.parametrize(("late_way", "push_count", "email_count"), [(PUSH, 2, 3), (EMAIL, 3, 2)])
def test_a_return_comes_once_on_each_way_if_only_one_has_told_the_drop_before(
    history, late_way, push_count, email_count
):
    """Both ways tell the first price and the return. The late one leaves out the drop, which has ended."""
    outage = [("set_away", (late_way,)), DROP, RISE, REDUCE, ("set_away", ())]
    history.live([*begin(IMMEDIATE, PUSH), REDUCE, NEXT_DAY, *outage, NEXT_DAY])
    assert history.person.seen == {PUSH: push_count, EMAIL: email_count}


def test_a_drop_is_measured_from_the_last_email_although_a_channel_has_told_a_lower_price(history):
    """Measured from the webhook's $45, the reader of the emails would not hear that $50 fell by 12%."""
    site = history.site
    history.live(begin(IMMEDIATE, WEBHOOK))
    site.set_away((EMAIL,))
    prices = {EMAIL: [], WEBHOOK: []}
    for step, *arguments in (REDUCE, ("change", BAROLO, 5_000), ("set_away", ()), ("change", BAROLO, 4_400)):
        history.clock.now += timedelta(minutes=1)
        getattr(history, step)(*arguments)
        for message in site.take_messages():
            prices[message.way] += [line.cents for line in message.lines]
    assert prices == {EMAIL: [5_000, 4_400], WEBHOOK: [4_500, 4_400]}


@pytest.mark.sampled
@pytest.mark.cases(6)
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + HISTORY_COUNT))
def test_no_message_is_false_missed_or_repeated(history, seed):
    history.live(draw_history(seed))


def reduce_twelve_wines(history, frequency, *ways, target=5_000):
    """Returns the IDs of the ten wines that an email names. It has not left yet."""
    history.live([*begin(frequency, *ways)[:4], ("send_list", {MALBECS: 6_000}), ("age", 28 * DAY)])
    history.take("create", "search", target, {"search": "malbec"})
    history.take("set_away", (EMAIL,) if frequency == IMMEDIATE else ())
    history.take("change", MALBECS, 4_500)
    return list(Notification.objects.values_list("vintage", flat=True))


def sell_out(history, wine_ids):
    now = history.clock.now
    withdraw_offers(merchant=history.site.shop, wine_ids=wine_ids, at=now, reason=EndReason.SOLD_OUT, now=now)


def list_emailed_vintages(history, *, days):
    """Returns the vintages that each email names, from now until so many mornings have passed."""
    site, clock = history.site, history.clock
    site.set_away(())
    messages = site.take_messages() + site.take_messages()
    for _ in range(days):
        clock.now = clock.now.replace(hour=8, minute=0, second=1) + timedelta(days=1)
        site.write_summaries()
        messages += site.take_messages() + site.take_messages()
    return [sorted(line.vintage for line in each.lines) for each in messages if each.way == EMAIL and each.lines]


@pytest.mark.cases(3)
@pytest.mark.parametrize("target", [5_000, None])
@pytest.mark.parametrize(
    ("frequency", "ways", "days"), [(IMMEDIATE, (), 0), (IMMEDIATE, (PUSH,), 0), (DAILY, (PUSH,), 3), (WEEKLY, (), 13)]
)
def test_wines_that_an_email_only_counted_are_reported_if_all_named_ones_sell_out(
    history, frequency, ways, days, target
):
    named_ids = reduce_twelve_wines(history, frequency, *ways, target=target)
    sell_out(history, named_ids)

    others = [bottle.vintage for bottle in history.site.bottles[MALBECS] if bottle.pk not in named_ids]
    assert len(others) == 2
    assert list_emailed_vintages(history, days=days) == [others]


@pytest.mark.parametrize(("frequency", "days"), [(IMMEDIATE, 0), (DAILY, 2)])
def test_counted_wines_are_not_reported_again_if_their_email_keeps_a_named_one(history, frequency, days):
    named_ids = reduce_twelve_wines(history, frequency)
    sell_out(history, named_ids[1:])
    assert [len(vintages) for vintages in list_emailed_vintages(history, days=days)] == [1]


@pytest.mark.cases(1)
@pytest.mark.parametrize(("turn_off", "turn_on"), [("pause", "resume"), ("delete", "restore")])
def test_counted_wines_outlast_a_break_that_has_stopped_their_email(history, turn_off, turn_on):
    reduce_twelve_wines(history, IMMEDIATE)
    getattr(history.site, turn_off)("search")
    assert list_emailed_vintages(history, days=0) == []
    getattr(history.site, turn_on)("search")
    assert [email.wine_count for email in history.site.take_messages()] == [12]
