"""What the replies of real mail servers mean.

They follow the sources of Postfix and Exim and the error lists of Gmail, Microsoft 365 and Amazon SES, shortened and
with our own names.
"""

import pytest

from jobs.email.smtp_replies import ReplyMeaning, SmtpCommand, classify_reply

SESSION, RCPT, DATA = SmtpCommand.SESSION, SmtpCommand.RCPT, SmtpCommand.DATA
OUTAGE, ABOUT_US, UNCLEAR = ReplyMeaning.OUTAGE, ReplyMeaning.ABOUT_US, ReplyMeaning.UNCLEAR
NO_MAILBOX, BUSY, REFUSED = ReplyMeaning.NO_MAILBOX, ReplyMeaning.MAILBOX_BUSY, ReplyMeaning.EMAIL_REFUSED

POSTFIX = [
    (RCPT, "550 5.1.1 <a@b.example>: Recipient address rejected: User unknown in local recipient table", NO_MAILBOX),
    (RCPT, "550 5.1.1 <a@b.example>: Recipient address rejected: User unknown in relay recipient table", NO_MAILBOX),
    (RCPT, "556 5.1.10 <a@b.example>: Recipient address rejected: Domain b does not accept mail (nullMX)", NO_MAILBOX),
    (RCPT, "501 5.1.3 Bad recipient address syntax", NO_MAILBOX),
    (RCPT, "450 4.1.2 <a@b.example>: Recipient address rejected: Domain not found", BUSY),
    (RCPT, "450 4.2.0 <a@b.example>: Recipient address rejected: Greylisted, see http://help.example/ip", BUSY),
    (RCPT, "554 5.7.1 <a@b.example>: Recipient address rejected: Access denied", UNCLEAR),
    (RCPT, "504 5.5.2 <a@b>: Recipient address rejected: need fully-qualified address", UNCLEAR),
    (RCPT, "554 5.7.1 <a@b.example>: Relay access denied", ABOUT_US),
    (RCPT, "454 4.7.1 <a@b.example>: Relay access denied", ABOUT_US),
    (RCPT, "550 5.1.0 <us@c.example>: Sender address rejected: User unknown in virtual mailbox table", ABOUT_US),
    (RCPT, "553 5.7.1 <us@c.example>: Sender address rejected: not owned by user cellar", ABOUT_US),
    (RCPT, "450 4.7.25 Client host rejected: cannot find your hostname, [192.0.2.1]", ABOUT_US),
    (RCPT, "504 5.5.2 <cellar>: Helo command rejected: need fully-qualified hostname", ABOUT_US),
    (RCPT, "451 4.3.5 Server configuration error", ABOUT_US),
    (RCPT, "450 4.1.8 <us@c.example>: Sender address rejected: Domain not found", OUTAGE),
    (SESSION, "530 5.7.0 Must issue a STARTTLS command first", OUTAGE),
    (DATA, "451 4.3.0 Error: queue file write error", OUTAGE),
    (DATA, "550 5.1.0 Error: no recipients specified", UNCLEAR),
    (DATA, "550 5.7.1 message content rejected", UNCLEAR),
    (DATA, "552 5.3.4 Error: message file too big", REFUSED),
]
EXIM = [
    (RCPT, "550 Unknown user", NO_MAILBOX),
    (RCPT, "550 Unrouteable address", NO_MAILBOX),
    (RCPT, "550 relay not permitted", ABOUT_US),
    (RCPT, "550 Sender verify failed", ABOUT_US),
    (RCPT, "550 Verification failed for <us@c.example>\nUnrouteable address\nSender verify failed", ABOUT_US),
    (RCPT, "550 rejected because 192.0.2.1 is in a black list at list.example", ABOUT_US),
    (RCPT, "451 Temporary local problem - please try later", ABOUT_US),
    (RCPT, "550 Administrative prohibition", UNCLEAR),
    (RCPT, "550 Restricted characters in address", UNCLEAR),
    (RCPT, "550 Rejected for too many bad recipients", UNCLEAR),
    (DATA, "550 header syntax", UNCLEAR),
]
GMAIL = [
    (RCPT, "550 5.1.1 The email account that you tried to reach does not exist. Please try\n5.1.1 again", NO_MAILBOX),
    (RCPT, "550 5.2.1 The email account that you tried to reach is\n5.2.1 disabled. - gsmtp", NO_MAILBOX),
    (RCPT, "550 5.2.1 The user you are trying to contact is receiving mail at a rate that prevents more", UNCLEAR),
    (RCPT, "450 4.2.1 The user you are trying to contact is receiving mail too quickly.", BUSY),
    (RCPT, "452 4.2.2 The email account that you tried to reach is over quota.", BUSY),
    (RCPT, "552 5.2.2 The email account that you tried to reach is over quota.", REFUSED),
    (RCPT, "421 4.7.0 TLS required for RCPT domain, closing connection.", ABOUT_US),
    (RCPT, "550 5.7.0 Mail relay denied [192.0.2.1]. Invalid credentials for relay", ABOUT_US),
    (RCPT, "550 5.4.5 Daily user sending limit exceeded.", OUTAGE),
    (DATA, "550 5.4.5 Daily user sending limit exceeded.", OUTAGE),
    (DATA, "550 5.7.26 This mail is unauthenticated. The sender must authenticate with SPF or DKIM.", ABOUT_US),
    (DATA, "421 4.7.0 Temporary System Problem. Try again later.", OUTAGE),
    (SESSION, "534 5.7.9 Application-specific password required.", OUTAGE),
]
MICROSOFT = [
    (RCPT, "550 5.1.10 RESOLVER.ADR.RecipientNotFound; Recipient not found by SMTP address lookup", NO_MAILBOX),
    (RCPT, "550 5.4.1 Recipient address rejected: Access denied.", NO_MAILBOX),
    (RCPT, "550 5.5.0 Requested action not taken: mailbox unavailable", NO_MAILBOX),
    (RCPT, "550 5.4.1 Relay Access Denied", ABOUT_US),
    (RCPT, "550 5.1.0 Sender denied", ABOUT_US),
    (RCPT, "451 4.7.500 Server busy. Please try again later", UNCLEAR),
    (DATA, "554 5.2.252 SendAsDenied; a@c.example not allowed to send as us@c.example", OUTAGE),
    (DATA, "550 5.2.255 Sender throttled due to continuous invalid recipients errors.", OUTAGE),
    (DATA, "550 5.1.8 Access denied, bad outbound sender", OUTAGE),
    (DATA, "550 5.1.90 Your message can't be sent because you've reached your daily limit", OUTAGE),
    (DATA, "554 5.2.2 Submission quota exceeded", ABOUT_US),
    (DATA, "554 5.2.2 mailbox full; STOREDRV.Submission.Exception:QuotaExceededException", ABOUT_US),
    (SESSION, "530 5.7.57 SMTP; Client was not authenticated to send anonymous mail during MAIL FROM", OUTAGE),
]
SES = [
    (DATA, "554 Message rejected: Email address is not verified. These identities failed: us@c.example", ABOUT_US),
    (DATA, "554 Message rejected: Sending paused for this account.", ABOUT_US),
    (DATA, "554 Access denied: User `cellar' is not authorized to perform `ses:SendRawEmail'", ABOUT_US),
    (DATA, "554 Transaction failed: Illegal address", UNCLEAR),
    (DATA, "454 Throttling failure: Daily message quota exceeded", OUTAGE),
    (SESSION, "535 Authentication Credentials Invalid", OUTAGE),
]
# Replies that say nothing, and addresses that read like a server's words.
OTHERS = [
    (RCPT, "550 ", UNCLEAR),
    (RCPT, "551 User not local", UNCLEAR),
    (RCPT, "550 5.7.1 no such user, or not for you", UNCLEAR),
    (RCPT, "550 5.1.1 <a@b.example> - 192.0.2.1 has sent to too many recipients this hour.", ABOUT_US),
    (DATA, "550 unknown user", UNCLEAR),
    (RCPT, "550 5.1.1 <sender@relay.example>: User unknown", NO_MAILBOX),
    (RCPT, '550 <"no such user"@b.example> refused', UNCLEAR),
]
# Quotas, also with the status of a wrong address or a large email, and replies that only resemble one.
QUOTAS = [
    (DATA, "554 5.7.1 <DATA>: Data command rejected: limit of 400 rcpts per 24 hours reached", ABOUT_US),
    (DATA, "554 5.7.1 <DATA>: Data command rejected: only 10 messages per day", ABOUT_US),
    (DATA, "550 exceeded hour limit", ABOUT_US),
    (RCPT, "550 User has exceeded outgoing email quota", ABOUT_US),
    (RCPT, "550 Domain c.example has exceeded the max emails per hour (200/200)", ABOUT_US),
    (RCPT, "550 5.1.1 Recipient rejected: you may write to at most 100 addresses, the limit for 24h", ABOUT_US),
    (RCPT, "550 Invalid recipient: no more than 500 a day", ABOUT_US),
    (RCPT, "552 5.2.2 Monthly quota used up", ABOUT_US),
    (RCPT, "550 5.1.1 User unknown. Have a nice day", NO_MAILBOX),
    (RCPT, "550 5.2.1 Mailbox disabled: it has reached 90 days without use", NO_MAILBOX),
    (RCPT, "550 5.1.1 <daily.limit@b.example>: User unknown", NO_MAILBOX),
    (DATA, "552 5.3.4 Message size exceeds fixed limit", REFUSED),
    (DATA, "552 5.3.4 Message exceeds the outgoing size limit", REFUSED),
    (RCPT, "550 Not today", UNCLEAR),
]
REPLIES = [*POSTFIX, *EXIM, *GMAIL, *MICROSOFT, *SES, *OTHERS, *QUOTAS]


@pytest.mark.parametrize(("command", "reply", "meaning"), REPLIES)
def test_a_reply_is_read_by_its_command_its_status_and_its_words(
    command: SmtpCommand, reply: str, meaning: ReplyMeaning
) -> None:
    assert classify_reply(command, int(reply[:3]), reply[4:]) is meaning


def test_no_reply_before_the_recipient_is_named_is_about_the_recipient() -> None:
    assert classify_reply(SESSION, 550, "5.1.1 User unknown") is OUTAGE


@pytest.mark.parametrize(
    ("command", "reply", "is_about_our_connections"),
    [
        (SESSION, "421 4.7.0 mail.example Error: too many connections from 192.0.2.1", True),  # Postfix
        (SESSION, "421 Too many concurrent SMTP connections from this IP address", True),  # Exim
        (DATA, "432 4.3.2 Concurrent connections limit exceeded. Visit https://aka.ms/concurrent_sending", True),
        (DATA, "432 4.3.2 STOREDRV.ClientSubmit; sender thread limit exceeded", True),
        (RCPT, "421 4.4.5 - Too many connections from your host", True),
        (RCPT, "450 4.1.1 <a@b.example>: unverified address: host mx.b.example said: 421 Too many connections", False),
        (SESSION, "421 too many messages in this connection", False),
        (SESSION, "454 4.7.0 Too many login attempts", False),
    ],
)
def test_a_connection_too_many_is_recognised(command: SmtpCommand, reply: str, is_about_our_connections: bool) -> None:
    meaning = classify_reply(command, int(reply[:3]), reply[4:])
    assert (meaning is ReplyMeaning.TOO_MANY_CONNECTIONS) == is_about_our_connections
