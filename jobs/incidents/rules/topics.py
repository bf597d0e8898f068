"""Says what an alarm is about, so that a page can show all alarms about one thing as one entry.

causes.py is stricter, because it decides who is notified: there, a warning never explains an urgent alarm.
"""

from typing import NamedTuple

from jobs.incidents.alarms import DEAD_LETTER_ALARMS, JOB_ALARMS, QUEUE_ALARMS

# The alarms that say that the messages of a subscription wait, or why.
WAITING_ALARMS = QUEUE_ALARMS.keys() - {"arrivals-stopped", "type-unsubscribed"}


class Topic(NamedTuple):
    kind: str
    subject: str


def find_topic(alarm: str, subject: str) -> Topic:
    if alarm in DEAD_LETTER_ALARMS:
        return of_dead_letters(subject)
    if alarm in JOB_ALARMS:
        return of_job(subject)
    if alarm in WAITING_ALARMS:
        return of_subscription(subject.partition(", partition ")[0])
    return Topic(alarm, subject)


def of_dead_letters(subscription: str) -> Topic:
    return Topic("dead letters", subscription)


def of_job(name: str) -> Topic:
    return Topic("job", name)


def of_subscription(name: str) -> Topic:
    return Topic("subscription", name)
