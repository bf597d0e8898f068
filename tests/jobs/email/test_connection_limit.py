"""The limit of connections falls at once when a mail server refuses one, and rises slowly."""

from jobs.conf import settings
from jobs.email.connection_limit import EMAILS_PER_STEP, PAUSE_SECONDS, AdaptiveLimit
from jobs.email.pool import IDLE_SECONDS


def allowed(limit, at_most=8):
    return sum(limit.has_room(in_use, at_most=at_most) for in_use in range(100))


def accept(limit, emails):
    for _ in range(emails):
        limit.note_accepted()


def test_only_the_operator_limits_a_server_that_has_refused_nothing():
    assert allowed(AdaptiveLimit()) == 8
    assert allowed(AdaptiveLimit(), at_most=0) == 100


def test_a_refusal_lowers_the_limit_to_the_connections_that_remain_and_never_raises_it():
    limit = AdaptiveLimit()
    limit.note_refused(remaining=3, now=100)
    assert (allowed(limit), limit.seconds_to_pause(100)) == (3, 0)
    limit.note_refused(remaining=5, now=100)
    assert allowed(limit) == 3


def test_accepted_emails_raise_the_limit_step_by_step_up_to_the_operators():
    limit = AdaptiveLimit()
    limit.note_refused(remaining=3, now=100)
    steps = []
    for _ in range(7):
        accept(limit, EMAILS_PER_STEP)
        steps.append(allowed(limit))
    assert steps == [4, 5, 6, 7, 8, 8, 8]


def test_emails_before_a_refusal_do_not_count_towards_the_next_step():
    limit = AdaptiveLimit()
    accept(limit, EMAILS_PER_STEP - 1)
    limit.note_refused(remaining=3, now=100)
    accept(limit, EMAILS_PER_STEP - 1)
    assert allowed(limit) == 3


def test_if_no_connection_remains_one_is_allowed_after_a_pause():
    limit = AdaptiveLimit()
    limit.note_refused(remaining=0, now=100)
    assert allowed(limit) == 1
    assert limit.seconds_to_pause(100) == PAUSE_SECONDS
    assert limit.seconds_to_pause(101 + PAUSE_SECONDS) == 0


def test_the_idle_connections_of_another_worker_end_before_refusals_open_the_breaker():
    pauses = settings.BREAKER_FAILURES - 1
    assert pauses * PAUSE_SECONDS > IDLE_SECONDS
