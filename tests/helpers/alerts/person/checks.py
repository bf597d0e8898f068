"""Compares the messages of one way with what the model allows and demands: none is false, repeated or missed."""

from collections import Counter

from tests.helpers.alerts.person.watches import Watch
from tests.helpers.alerts.person.words import DAILY, EMAIL, NEVER, WEBHOOK, WEEKLY, Received, count_wines


def check_wanted(messages: list[Received], *, frequency: str, wants_weekly: bool) -> None:
    """No email comes after a page has said that it will not."""
    for email in [message for message in messages if message.way == EMAIL]:
        if frequency == NEVER:
            assert not (email.lines or email.others or email.alerts), f"unwanted: alerts in {email}"
        if email.kind == WEEKLY and not wants_weekly:
            assert frequency == WEEKLY, f"unwanted: {email}"
            assert not email.others, f"unwanted: more than alerts in {email}"


def check_truth(message: Received, on: list[Watch], last_news: list[Watch], prices: dict[str, int | None]) -> None:
    """`on` are the watches of the alerts that are on, and `last_news` those of expired ones whose news may wait."""
    for line in message.others:
        assert any(each.wine == line.wine for each in on), f"false: no alert is on for {line} in {message}"
    if message.kind in (DAILY, WEEKLY):
        on = on + last_news
    assert message.alerts <= {watch.alert.owner for watch in on}, f"false: an alert is off in {message}"
    for line in (*message.lines, *message.others):
        assert line.cents == prices[line.wine], f"false: the price of {line}"
        finders = [each for each in on if each.wine == line.wine and line.alert in ("", each.alert.owner)]
        if line in message.lines:
            finders = [each for each in finders if each.model.is_within(line.cents)]
        assert finders, f"false: no alert asks for {line} in {message}"
    met = {watch.wine for watch in on if watch.model.is_within(prices[watch.wine])}
    met |= {watch.wine for watch in on if watch.doubt == "COUNTED"}
    assert message.wine_count <= count_wines(met), f"false: the count of {message}"


def check_repeats(messages: list[Received], allowed: list[Watch]) -> None:
    """Two alerts may each tell a wine. The weekly summary also looks back on the week."""
    messages = [message for message in messages if message.kind != WEEKLY]
    named = Counter()
    for message in messages:
        named.update((line.wine, line.vintage) for line in message.lines)
        for line in message.lines:
            finders = [each for each in allowed if each.wine == line.wine]
            assert any(line.alert in ("", each.alert.owner) for each in finders), f"repeated: {line} in {message}"
            is_doubted = any(each.doubt for each in finders)
            assert is_doubted or named[line.wine, line.vintage] <= len(finders), f"repeated: {line} in {messages}"
    if not any(watch.doubt for watch in allowed):
        count = sum(message.wine_count for message in messages)
        assert count <= count_wines([watch.wine for watch in allowed]), f"repeated: the count of {messages}"


def check_missed(way: str, messages: list[Received], owed: list[Watch]) -> None:
    """A push names one wine, and only counts the others."""
    lines = [line for message in messages for line in message.lines]
    if way == WEBHOOK:
        missed = {(watch.alert.owner, watch.wine) for watch in owed} - {(line.alert, line.wine) for line in lines}
    elif way == EMAIL:
        missed = {watch.wine for watch in owed} - {line.wine for line in lines}
    else:
        missed = set()
    assert not missed, f"missed: {missed} by {way}, which has {messages}"
    if way != WEBHOOK and not any(message.kind in (DAILY, WEEKLY) for message in messages):
        count = sum(message.wine_count for message in messages)
        wines = {watch.wine for watch in owed}
        assert count >= count_wines(wines), f"missed: some of {wines} by {way}, which has {messages}"
