"""Defines what the model remembers of each wine of an alert: what the person has heard, and what each way owes."""

from dataclasses import dataclass, field
from datetime import datetime, timedelta

from tests.helpers.alerts.person.words import EMAIL, PersonsAlert
from tests.helpers.alerts.reference import PriceModel

LAST_NEWS_WAITS = timedelta(days=8)


@dataclass
class Unsent:
    """News that one way has yet to tell.

    `unaware` has not heard it, after another way has told it. Without `is_owed`, this way may leave it out.
    """

    unaware: PriceModel | None = None
    stands: bool = True
    is_owed: bool = True
    news_count: int = 0  # that other ways have told
    is_collected: bool = False  # for a summary
    may_be_collected: bool = False  # while the mail server is away, we cannot tell
    is_in_summary: bool = False  # that waits for the mail server
    is_last_news: bool = False  # it was certain to get a summary when its alert expired


@dataclass(eq=False)
class Watch:
    """What a person has heard of one wine from one alert.

    The wait between two emails begins when we find the news, so it may end earlier by as much as that `was_late`.
    In `doubt`, a message only has to be true: after COUNTED, or if it is UNCLEAR what the alert has told.
    """

    alert: PersonsAlert
    wine: str
    model: PriceModel | None = None  # from its first look
    has_news: bool = False
    found_at: datetime | None = None
    was_late: timedelta = timedelta(0)
    unsent: dict[str, Unsent] = field(default_factory=dict)
    is_only_counted: bool = False  # by a push, and no message has named its last news
    may_be_named: bool = False  # that push has named its wine, for this alert or another
    doubt: str = ""

    def may_be_due(self, now: datetime) -> bool:
        return self.has_news and self.model.due_at - self.was_late <= now

    def is_due(self, now: datetime) -> bool:
        return self.has_news and self.model.due_at <= now

    def may_have_last_news(self, now: datetime) -> bool:
        """Returns whether its alert has expired, and a summary may still tell what was waiting."""
        expired_at = self.alert.expired_at
        if expired_at is None or now >= expired_at + LAST_NEWS_WAITS or self.alert.is_turned_off(now):
            return False
        return EMAIL in self.unsent or bool(self.doubt)

    def may_tell(self, way: str, now: datetime) -> bool:
        if not self.alert.is_on(now) and not (way == EMAIL and self.may_have_last_news(now)):
            return False
        unsent = self.unsent.get(way)
        is_behind = unsent is not None and unsent.unaware is not None and unsent.stands
        return bool(self.doubt) or is_behind or self.may_be_due(now)

    def must_tell(self, way: str, now: datetime) -> bool:
        unsent = self.unsent.get(way)
        if unsent is None or not unsent.is_owed or self.doubt:
            return False
        if not self.alert.is_on(now) and not (unsent.is_last_news and self.may_have_last_news(now)):
            return False
        return self.is_due(now) or (unsent.unaware is not None and unsent.stands)
