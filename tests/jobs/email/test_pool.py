"""Emails share a few sessions with a mail server that wants TLS and a login."""

import asyncio
import smtplib
import ssl
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from unittest.mock import Mock

import pytest
from aiosmtpd.smtp import SMTP

from jobs.email import connection_limit, kept_connections, pool
from jobs.email.provider_errors import ServerFullError
from jobs.email.transport import send_email
from jobs.errors import AwayError, RefusedError, RejectedError, UnknownOutcomeError
from jobs.lib.effect_slots import current_effect
from tests.helpers.jobs.email.provider import mail
from tests.helpers.mailers import use_email_url
from tests.helpers.time_limits import WAIT_TIMEOUT
from tests.helpers.tls_mail_server import TOO_MANY_CONNECTIONS, tls_mail_server
from tests.helpers.waiting import wait_until

HANG_UP, WAIT = "hang up", "wait"
SHORT_TIMEOUT = timedelta(seconds=2)


class Replies:
    """Accepts every email, except that it answers each command in `once` with that reply, once."""

    def __init__(self):
        self.once = {}
        self.received = []
        self.may_answer = threading.Event()

    async def handle_MAIL(self, dialogue, session, envelope, address, options):  # noqa: N802
        envelope.mail_from = address
        return await self._answer(dialogue, "MAIL")

    async def handle_RCPT(self, dialogue, session, envelope, address, options):  # noqa: N802
        envelope.rcpt_tos.append(address.partition("@")[0])
        return await self._answer(dialogue, "RCPT")

    async def handle_DATA(self, dialogue, session, envelope):  # noqa: N802
        self.received += envelope.rcpt_tos
        return await self._answer(dialogue, "DATA")

    async def _answer(self, dialogue, command):
        reply = self.once.pop(command, "250 OK")
        if reply == HANG_UP:
            dialogue.abort()
        if reply == WAIT:
            await asyncio.to_thread(self.may_answer.wait, WAIT_TIMEOUT)
            return "250 OK"
        return reply


@pytest.fixture
def replies():
    replies = Replies()
    yield replies
    replies.may_answer.set()


@pytest.fixture
def server(tmp_path, replies, settings, monkeypatch):
    with tls_mail_server(tmp_path, replies) as server:
        monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
        monkeypatch.setattr(pool, "IDLE_SECONDS", WAIT_TIMEOUT)
        monkeypatch.setattr(connection_limit, "PAUSE_SECONDS", 0.0)
        use_email_url(settings, server.url)
        yield server


def send(name):
    return send_email(mail(to=f"{name}@winecellar.example"))


def test_emails_that_follow_each_other_share_a_login_whichever_thread_sends_them(server, replies):
    for number in range(12):
        with ThreadPoolExecutor(1) as thread:
            thread.submit(send, number).result()
    assert (len(replies.received), server.logins) == (12, 1)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("software", "capacity"), [("ESMTP Postfix", kept_connections.EMAILS_PER_SESSION), ("ESMTP Exim 4.96", 10)]
)
def test_a_full_session_is_ended_before_the_next_begins(server, software, capacity):
    server.software = software
    for number in range(capacity):
        send(number)
    assert server.logins == 1
    send("one-more")
    assert (server.logins, server.quits, server.most_connections) == (2, 1, 1)


@pytest.mark.parametrize("last_words", ["", "421 4.4.2 Error: timeout exceeded", "451 4.4.2 Timeout waiting for data"])
def test_a_session_that_the_server_has_dropped_is_no_failure(server, replies, last_words):
    send("ann")
    server.hang_up(last_words)
    send("ben")
    assert (replies.received, server.logins) == (["ann", "ben"], 2)


@pytest.mark.parametrize(
    ("command", "reply"),
    [
        ("MAIL", "452 4.5.3 Too many messages in this session"),
        ("RCPT", "452 4.5.3 Too many recipients"),
        ("RCPT", "451 Too many recipients for this connection"),
        ("RCPT", "421 4.3.2 Shutting down"),
        ("RCPT", HANG_UP),
    ],
)
def test_a_session_that_ends_before_the_email_is_no_failure(server, replies, command, reply):
    send("ann")
    replies.once[command] = reply
    send("ben")
    assert (replies.received, server.logins) == (["ann", "ben"], 2)


def test_a_session_that_is_full_at_data_is_no_failure(server, replies, monkeypatch):
    receive, used = SMTP.smtp_DATA, set()

    async def receive_one(dialogue, argument):
        if dialogue in used:
            return await dialogue.push("452 4.4.5 Maximum number of messages per session exceeded.")
        used.add(dialogue)
        return await receive(dialogue, argument)

    monkeypatch.setattr(SMTP, "smtp_DATA", receive_one)
    send("ann")
    send("ben")
    assert (replies.received, server.logins) == (["ann", "ben"], 2)


@pytest.mark.slow
def test_a_session_that_has_fallen_silent_is_no_failure(server, replies, settings):
    send("ann")
    settings.MAIL_TIMEOUT = SHORT_TIMEOUT
    replies.once["MAIL"] = WAIT
    send("ben")
    assert (replies.received, server.logins) == (["ann", "ben"], 2)


def test_a_new_session_that_fails_is_an_outage(server, replies):
    replies.once["MAIL"] = HANG_UP
    with pytest.raises(AwayError):
        send("ann")
    assert (replies.received, server.logins) == ([], 1)


def test_a_refused_recipient_does_not_harm_the_next_email(server, replies, settings):
    settings.MAIL_AT_ONCE = 1
    send("ann")
    replies.once["RCPT"] = "550 5.1.1 User unknown"
    with pytest.raises(RefusedError):
        send("nobody")
    send("ben")
    assert (replies.received, server.most_connections) == (["ann", "ben"], 1)


def test_a_postponed_recipient_costs_no_login(server, replies):
    for name in ("ann", "ben", "cat"):
        replies.once["RCPT"] = "450 4.7.1 Error: too many recipients from 127.0.0.1"
        with pytest.raises(RejectedError):
            send("postponed")
        send(name)
    assert (replies.received, server.logins) == (["ann", "ben", "cat"], 1)


def test_a_quota_makes_an_email_wait_although_others_get_through(server, replies):
    for _ in range(2):
        replies.once["DATA"] = "554 5.7.1 Data command rejected: limit of 400 rcpts per 24 hours reached"
        with pytest.raises(RejectedError):
            send("ann")
        send("ben")


@pytest.mark.parametrize(
    ("reply", "error"),
    [(HANG_UP, UnknownOutcomeError), ("25", UnknownOutcomeError), ("421 4.3.2 Shutting down", AwayError)],
)
def test_an_email_that_the_server_has_received_is_not_repeated_in_a_new_session(server, replies, reply, error):
    send("ann")
    replies.once["DATA"] = reply
    with pytest.raises(error):
        send("ben")
    assert replies.received == ["ann", "ben"]


def test_an_idle_session_is_ended_and_gives_up_its_place(server, settings, monkeypatch):
    settings.MAIL_AT_ONCE = 1
    monkeypatch.setattr(pool, "IDLE_SECONDS", 0.001)
    for count in (1, 2):
        send(count)
        wait_until(lambda: server.quits == server.logins)
    assert (server.quits, server.most_connections) == (2, 1)


@pytest.mark.slow
@pytest.mark.parametrize("idle_seconds", [0.0, WAIT_TIMEOUT])
def test_many_threads_keep_to_the_allowed_connections(server, replies, settings, monkeypatch, idle_seconds):
    monkeypatch.setattr(pool, "IDLE_SECONDS", idle_seconds)
    monkeypatch.setattr(kept_connections, "EMAILS_PER_SESSION", 4)
    settings.MAIL_AT_ONCE = server.max_connections = 3
    server.delay = 0.002
    with ThreadPoolExecutor(12) as threads:
        assert all(threads.map(send, range(60)))
    assert sorted(map(int, replies.received)) == list(range(60))


def test_emails_get_a_connection_in_the_order_in_which_they_asked(server, replies, settings):
    settings.MAIL_AT_ONCE = 1
    replies.once["DATA"] = WAIT
    with ThreadPoolExecutor(2) as threads:
        threads.submit(lambda: [send("alert-1"), send("alert-2")])
        wait_until(lambda: replies.received)
        threads.submit(send, "receipt")
        wait_until(lambda: pool._pool._waiting)
        replies.may_answer.set()
    assert (replies.received, server.most_connections) == (["alert-1", "receipt", "alert-2"], 1)


@pytest.mark.slow
def test_only_an_overdue_reply_makes_room_for_another_connection(server, replies, settings):
    released = []

    def send_as_effect(name):
        current_effect.on_release = lambda: released.append(name)
        return send(name)

    settings.MAIL_AT_ONCE = 1
    with ThreadPoolExecutor(1) as thread:
        thread.submit(send_as_effect, "ann").result()
        settings.MAIL_TIMEOUT = SHORT_TIMEOUT
        replies.once["DATA"] = WAIT
        overdue = thread.submit(send_as_effect, "ben")
        wait_until(lambda: "ben" in replies.received)
        settings.MAIL_TIMEOUT = timedelta(seconds=WAIT_TIMEOUT)
        send("cat")
        assert len(server.connections) == 2
        replies.may_answer.set()
        assert overdue.result() is True
    assert (released, len(server.connections)) == (["ben"], 1)


@pytest.mark.slow
@pytest.mark.parametrize("refusal", [TOO_MANY_CONNECTIONS, ""])
def test_a_server_that_allows_few_connections_gets_all_emails_and_later_all_connections(
    server, replies, monkeypatch, refusal
):
    monkeypatch.setattr(connection_limit, "EMAILS_PER_STEP", 2)
    server.max_connections, server.refusal, server.delay = 3, refusal, 0.002
    with ThreadPoolExecutor(12) as threads:
        assert all(threads.map(send, range(24)))
        assert sorted(map(int, replies.received)) == list(range(24))
        server.max_connections = 100
        wait_until(lambda: all(threads.map(send, range(24))) and server.most_connections >= 8)
    assert server.most_connections == 8


@pytest.mark.parametrize("reply", ["432 4.3.2 Concurrent connections limit exceeded", "454 Throttling failure"])
def test_an_email_that_a_busy_server_refuses_keeps_its_turn_for_another_connection(server, replies, settings, reply):
    replies.once["DATA"] = WAIT
    with ThreadPoolExecutor(3) as threads:
        sent = [threads.submit(send, "ann")]
        wait_until(lambda: replies.received)
        replies.once["DATA"] = reply
        settings.MAIL_AT_ONCE = 1  # holds both back, so that cat is waiting when ben is refused
        sent.append(threads.submit(send, "ben"))
        wait_until(lambda: len(pool._pool._waiting) == 1)
        sent.append(threads.submit(send, "cat"))
        wait_until(lambda: len(pool._pool._waiting) == 2)
        with pool._pool._changed:
            settings.MAIL_AT_ONCE = 2
            pool._pool._changed.notify_all()
        wait_until(lambda: server.quits == 1 and len(pool._pool._waiting) == 2)
        replies.may_answer.set()
    assert all(each.result() for each in sent)
    assert (replies.received, server.logins) == (["ann", "ben", "ben", "cat"], 2)


def test_after_a_refusal_of_its_only_connection_the_pool_pauses(server, monkeypatch):
    monkeypatch.setattr(connection_limit, "PAUSE_SECONDS", WAIT_TIMEOUT)
    server.max_connections = 0
    with pytest.raises(AwayError):
        send("ann")
    server.max_connections = 1
    with ThreadPoolExecutor(1) as thread:
        paused = thread.submit(send, "ben")
        wait_until(lambda: pool._pool._waiting or paused.done())
        with pool._pool._changed:
            assert not paused.done()
            pool._pool._limit = connection_limit.AdaptiveLimit()
            pool._pool._changed.notify_all()
    assert paused.result() is True


def test_a_server_that_refuses_all_connections_fails_each_email(server):
    server.max_connections = 0
    with ThreadPoolExecutor(8) as threads:
        errors = [each.exception() for each in [threads.submit(send, number) for number in range(8)]]
    assert [(type(error), error.whole) for error in errors] == [(ServerFullError, True)] * 8


@pytest.mark.parametrize(
    ("error", "is_busy"),
    [
        (ssl.SSLError("WRONG_VERSION_NUMBER"), True),
        (ConnectionResetError(), True),
        (smtplib.SMTPConnectError(421, b"Not now"), True),
        (smtplib.SMTPRecipientsRefused({"a": (421, b"Too many connections from your host")}), True),
        (smtplib.SMTPRecipientsRefused({"a": (450, b"4.2.0 Greylisted")}), False),
        (smtplib.SMTPDataError(451, b"4.7.1 Try again later"), False),
        (smtplib.SMTPAuthenticationError(535, b"Wrong password"), False),
        (ssl.SSLCertVerificationError(), False),
        (ConnectionRefusedError(), False),
        (TimeoutError(), False),
        (UnknownOutcomeError("No answer"), False),
    ],
)
def test_only_a_failure_that_fewer_connections_may_avoid_slows_the_pool(error, is_busy):
    session = kept_connections.SmtpSession(Mock())
    assert session.is_server_busy(error) is is_busy


def test_a_connection_too_many_is_an_outage_that_names_the_setting(server):
    server.max_connections = 0
    with pytest.raises(AwayError, match=r"too many connections from 127\.0\.0\.1.* MAIL_AT_ONCE"):
        send("ann")
