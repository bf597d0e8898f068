"""Says which messages a person must and may get, by the pages in docs/using/. Shares no code with the product.

1. A message has today's price, and names and counts only wines that meet an alert which is on.
2. Each way tells news once: at once, when the other side is back, or in the next summary, if the news still stands.
3. News that nobody has heard outlasts a pause, a snooze, a deletion and the last day.
4. After its last day, an alert is off. Only news that waits for a summary still comes.
5. A new price or a new search lets an alert begin anew. A tick changes nothing about its other wines.
6. The pages promise the emails that come, and say until when news is on hold. With alert emails off, no email has one.

Where the manual leaves a choice, a message *may* come. The model then goes on from what the site has sent.

It promises less in these coincidences, which docs/internals/guarantees.md lists too:

COUNTED    A report that only counts some wines of an alert waits, and their price changes, or the alert is edited or
           turned off. From then on, a message about these wines only has to be true.
OVERTAKEN  A wine drops twice and rises again while one way waits, and another has told both drops. It is not owed.
EARLY      A summary about a wine's drop takes along its return, which was on hold, and waits for the mail server. From
           then on, a message about that wine only has to be true.

Three more cannot happen here: a new low that returns, an edit beside a stalled worker, and a search beyond the limit.
Nor does it allow for a retry that gives an email a higher price than a channel has told. The next drop is measured from
the email's price then, so that no email is missed, and the channel can tell a drop of less than 5%.

A true price can also be told twice in these cases:

- One of a person's two alerts for a wine is off or on hold, and later tells the price that the other has told.
- A wine is unticked while an email waits that only counts some wines. It may be one of them, so the alert begins anew.
"""

from collections import Counter
from copy import copy
from datetime import datetime

from tests.helpers.alerts.person.checks import check_missed, check_repeats, check_truth, check_wanted
from tests.helpers.alerts.person.watches import Unsent, Watch
from tests.helpers.alerts.person.words import (
    DAILY,
    EMAIL,
    IMMEDIATE,
    MALBECS,
    NEVER,
    PUSH,
    VINTAGES,
    WEBHOOK,
    WEEKLY,
    PersonsAlert,
    Received,
    count_wines,
)
from tests.helpers.alerts.reference import WEEK, OfferChange, Past, PriceModel


class ExpectedPerson:
    def __init__(self, ways: tuple[str, ...]) -> None:
        self.ways, self.away = ways, set()
        self.frequency, self.wants_weekly = IMMEDIATE, True
        self.changes: dict[str, list[tuple[datetime, OfferChange]]] = {wine: [] for wine in VINTAGES}
        self.watches: list[Watch] = []
        self.seen = Counter()  # the kinds of messages, and of doubts

    # --- What shops and the person do ---

    def change_price(self, change: OfferChange, now: datetime) -> None:
        before = self.price(change.wine)
        self.changes[change.wine].append((now, change))
        is_lowered = change.cents is not None and (before is None or change.cents < before)
        for watch in self._watches_of(change.wine):
            self._disturb(watch)
            self._look(watch, now, is_lowered=is_lowered)

    def price(self, wine: str) -> int | None:
        return self._past(wine).best

    def begin(self, alert: PersonsAlert, now: datetime, *, keeps_unsent: bool = False) -> None:
        """Lets a new or edited alert begin anew."""
        for watch in self._watches_by(alert):
            self._disturb(watch)
            if not (keeps_unsent and watch.unsent):
                self.watches.remove(watch)
            elif not any(unsent.is_owed for unsent in watch.unsent.values()):  # it may have been sent, or dropped
                self._doubt(watch, "UNCLEAR")
        self.cover(alert, now)

    def cover(self, alert: PersonsAlert, now: datetime) -> None:
        """Follows the wines that an alert has now."""
        covered = alert.list_covered()
        self.watches = [each for each in self.watches if each.alert is not alert or each.wine in covered]
        known = [watch.wine for watch in self._watches_by(alert)]
        self.watches += [Watch(alert, wine) for wine in covered if wine not in known]
        self.check(alert, now)

    def check(self, alert: PersonsAlert, now: datetime) -> None:
        """Compares today's prices with those that an alert has last seen."""
        for watch in self._watches_by(alert):
            self._look(watch, now, is_lowered=True)

    def turn_off(self, alert: PersonsAlert) -> None:
        """What one way has told, the others need not tell after a pause, a snooze or a deletion."""
        for watch in self._watches_by(alert):
            self._turn_off(watch)

    def _turn_off(self, watch: Watch) -> None:
        self._disturb(watch)
        self._forget_count(watch)
        for unsent in watch.unsent.values():
            unsent.is_owed &= unsent.unaware is None

    def expire(self, alert: PersonsAlert, now: datetime) -> None:
        """Ends an alert's last day. News that waits for a summary stays there, and no other way has to tell it."""
        for watch in self._watches_by(alert):
            email = watch.unsent.get(EMAIL)
            if not email or not (email.may_be_collected or self.frequency in (DAILY, WEEKLY)):
                self._turn_off(watch)
                continue
            email.is_last_news = watch.must_tell(EMAIL, now) and (email.is_collected or EMAIL not in self.away)
            if not email.is_last_news:
                self._doubt(watch, "UNCLEAR")
            for way, unsent in watch.unsent.items():
                unsent.is_owed &= way == EMAIL
        alert.expired_at = now

    def pass_time(self, now: datetime) -> None:
        for watch in self.watches:
            has_woken = watch.alert.snoozed_until is not None and watch.alert.snoozed_until <= now
            self._look(watch, now, is_lowered=has_woken)
        for watch in self.watches:
            if watch.alert.snoozed_until is not None and watch.alert.snoozed_until <= now:
                watch.alert.snoozed_until = None

    def _disturb(self, watch: Watch) -> None:
        """A summary that waits has only the news of its morning. It sees prices that an expired alert does not."""
        if EMAIL in watch.unsent:
            watch.unsent[EMAIL].is_in_summary = False
            if watch.alert.expired_at and watch.unsent[EMAIL].may_be_collected:
                self._doubt(watch, "UNCLEAR")
        if watch.wine == MALBECS and watch.unsent:
            self._doubt(watch, "COUNTED")

    def _forget_count(self, watch: Watch) -> None:
        """News that a push has only counted is not sent yet. A later push may name it."""
        email = watch.unsent.get(EMAIL)
        if watch.is_only_counted and email and email.unaware:
            if email.news_count > 1:  # another way may have named the earlier news
                self._doubt(watch, "UNCLEAR")
            watch.model, watch.is_only_counted = email.unaware, False
            watch.found_at = watch.model.due_at
            for unsent in watch.unsent.values():
                unsent.unaware = None
            email.is_owed &= not watch.may_be_named
            watch.unsent[PUSH] = Unsent(is_owed=False)

    def _doubt(self, watch: Watch, coincidence: str) -> None:
        self.seen[coincidence] += not watch.doubt
        watch.doubt = coincidence

    # --- What is news ---

    def _look(self, watch: Watch, now: datetime, *, is_lowered: bool) -> None:
        if not watch.alert.sees_prices:
            return
        if watch.model is None:
            is_lowered = self._begin_to_watch(watch, now)
        past = self._past(watch.wine)
        offers = list(past.in_stock.values())
        for unsent in watch.unsent.values():
            if unsent.unaware:
                unsent.stands = bool(unsent.unaware.find_news(past, offers, now))
                unsent.is_owed &= unsent.stands and not _is_overtaken(unsent, watch, past)
        if not all(unsent.stands for unsent in watch.unsent.values()):
            self._forget_count(watch)
        watch.has_news = bool(watch.model.find_news(past, offers if is_lowered else [], now))
        if watch.alert.is_on(now) and watch.may_be_due(now):
            watch.found_at = watch.found_at or now
            for way in self.ways:
                watch.unsent.setdefault(way, Unsent())

    def _begin_to_watch(self, watch: Watch, now: datetime) -> bool:
        """Without a price, measures from the price before a change of the last week. Returns whether there was one."""
        alert, changes = watch.alert, self.changes[watch.wine]
        if alert.target:
            watch.model = PriceModel(alert, Past(changes, {}), heard_at=now)
            return True
        since = max(alert.created_at, now - WEEK)
        if not self.price(watch.wine) or changes[-1][0] < since:
            known = changes
        elif changes[0][0] >= since:  # it has only just arrived
            known = []
        else:
            known = changes[:-1]
        watch.model = PriceModel(alert, Past(known, {}), heard_at=alert.created_at)
        watch.model.begin()
        return known != changes

    # --- What the site sends ---

    def begin_summary(self, now: datetime) -> None:
        """It is 8 AM."""
        if self.frequency == NEVER or (self.frequency == WEEKLY and now.weekday() != 0):
            return
        for watch in self.watches:
            if watch.must_tell(EMAIL, now) and watch.unsent[EMAIL].is_collected:
                watch.unsent[EMAIL].is_in_summary = True
            is_collected = EMAIL in watch.unsent and watch.unsent[EMAIL].is_collected
            if is_collected and watch.has_news and not watch.is_due(now) and EMAIL in self.away:
                self._doubt(watch, "EARLY")

    def receive(self, messages: list[Received], now: datetime) -> None:
        """Checks all that has come since the workers last caught up."""
        self.seen.update(message.kind for message in messages)
        check_wanted(messages, frequency=self.frequency, wants_weekly=self.wants_weekly)
        on = [watch for watch in self.watches if watch.alert.is_on(now)]
        last_news = [watch for watch in self.watches if watch.may_have_last_news(now)]
        prices = {wine: self.price(wine) for wine in VINTAGES}
        told = {}
        for way in self.ways:
            of_way = [message for message in messages if message.way == way]
            for message in of_way:
                check_truth(message, on, last_news, prices)
            check_repeats(of_way, self._list_allowed(way, now))
            check_missed(way, of_way, self._list_owed(way, now))
            told[way] = self._find_told(way, of_way, now)
        for watch in self.watches:
            if watch in told.get(PUSH, ()) and watch.has_news:
                watch.is_only_counted = True
                watch.may_be_named = any(each.way == PUSH and each.lines[0].wine == watch.wine for each in messages)
            if self._is_named(watch, messages, told):
                watch.is_only_counted = False
            self._hear(watch, {way: told[way][watch] for way in self.ways if watch in told[way]}, now)
            self._settle(watch, now)

    def has_held_news(self, alert: PersonsAlert, now: datetime) -> bool:
        """Returns whether it is certain that news has to wait, because the last alert is too recent."""
        certain = [watch for watch in self._watches_by(alert) if not watch.doubt and not watch.unsent]
        return alert.is_on(now) and any(watch.has_news and not watch.may_be_due(now) for watch in certain)

    def _list_allowed(self, way: str, now: datetime) -> list[Watch]:
        return [watch for watch in self.watches if watch.may_tell(way, now)]

    def _list_owed(self, way: str, now: datetime) -> list[Watch]:
        owed = [watch for watch in self.watches if watch.must_tell(way, now) and way not in self.away]
        if way == EMAIL:
            return [watch for watch in owed if self._is_emailed_now(watch.unsent[EMAIL])]
        return owed

    def _is_emailed_now(self, unsent: Unsent) -> bool:
        if unsent.is_collected:
            return unsent.is_in_summary and self.frequency != NEVER
        return self.frequency == IMMEDIATE and not unsent.may_be_collected

    def _find_told(self, way: str, messages: list[Received], now: datetime) -> dict[Watch, bool]:
        """Returns the watches whose news these messages may have told, and whether that is certain."""
        owed = self._list_owed(way, now)
        lines = [line for message in messages for line in message.lines]
        named = {line.wine for line in lines}
        certain = named | {watch.wine for watch in owed}
        counts_more = sum(message.wine_count for message in messages) > count_wines(certain)
        allowed = self._list_allowed(way, now)
        told = {}
        for watch in allowed:
            is_only_finder = [each.wine for each in allowed].count(watch.wine) == 1
            finders = {line.alert for line in lines if line.wine == watch.wine}
            if watch in owed or watch.alert.owner in finders or (finders and is_only_finder):
                told[watch] = True
            elif way != WEBHOOK and (finders or counts_more):
                told[watch] = False
        return told

    def _is_named(self, watch: Watch, messages: list[Received], told: dict[str, dict[Watch, bool]]) -> bool:
        """A push names the wine of one alert."""
        if any(watch in of_way for way, of_way in told.items() if way != PUSH):
            return True
        pushed = [message.lines[0].wine for message in messages if message.way == PUSH]
        finders = [each for each in told.get(PUSH, ()) if each.wine == watch.wine]
        return watch in finders and pushed.count(watch.wine) == len(finders)

    def _hear(self, watch: Watch, told: dict[str, bool], now: datetime) -> None:
        """The first way to tell news sets the price that the alert knows, and so does each email."""
        if not told:
            return
        may_know_other_price = EMAIL in told and watch.model.known != self._past(watch.wine).offer
        if not any(told.values()) and (watch.has_news or may_know_other_price):
            self._doubt(watch, "UNCLEAR")
        if watch.may_be_due(now) or told.get(EMAIL):
            for unsent in watch.unsent.values():
                if watch.has_news:
                    unsent.unaware = unsent.unaware or copy(watch.model)
                    unsent.stands = True
                    unsent.news_count += 1
            last_found_at = watch.model.emailed_at - watch.was_late if watch.model.emailed_at else now
            watch.was_late = now - (watch.found_at or last_found_at)
            watch.model.hear(self._past(watch.wine), now)
            watch.has_news, watch.found_at = False, None
        for way, is_certain in told.items():
            if is_certain:
                watch.unsent.pop(way, None)
            elif way in watch.unsent:
                watch.unsent[way].is_owed = False

    def _settle(self, watch: Watch, now: datetime) -> None:
        """Each way that is not away has dealt with what waited for it."""
        for way, unsent in list(watch.unsent.items()):
            if way == EMAIL and self.frequency in (DAILY, WEEKLY):
                unsent.may_be_collected = True
            if way in self.away:
                continue
            if unsent.may_be_collected and self.frequency != NEVER:
                unsent.is_collected = True
            elif way == EMAIL and self.frequency == NEVER:
                self._leave_in_inbox(watch, now)
            elif not unsent.is_collected and not watch.may_tell(way, now) and not _may_follow_email(watch, way):
                del watch.unsent[way]
        if not watch.unsent:
            watch.found_at = None

    def _leave_in_inbox(self, watch: Watch, now: datetime) -> None:
        """With alert emails off, no email is owed. Without a channel either, the Inbox is how the person hears."""
        unsent = watch.unsent[EMAIL]
        unsent.is_owed = False
        if self.ways != (EMAIL,):
            return
        if unsent.is_collected or (watch.may_be_due(now) and not watch.is_due(now)):
            self._doubt(watch, "UNCLEAR")
        elif watch.is_due(now) and watch.alert.is_on(now):
            self._hear(watch, {EMAIL: True}, now)

    def _past(self, wine: str) -> Past:
        return Past(self.changes[wine], {})

    def _watches_of(self, wine: str) -> list[Watch]:
        return [watch for watch in self.watches if watch.wine == wine]

    def _watches_by(self, alert: PersonsAlert) -> list[Watch]:
        return [watch for watch in self.watches if watch.alert is alert]


def _may_follow_email(watch: Watch, way: str) -> bool:
    """Returns whether a channel has counted news that still waits for its email."""
    return way != EMAIL and EMAIL in watch.unsent and not watch.unsent[way].is_owed and not watch.unsent[way].unaware


def _is_overtaken(unsent: Unsent, watch: Watch, past: Past) -> bool:
    return unsent.news_count > 1 and past.best > watch.model.known.cents
