"""Decides what a mail server's reply means, by the command that it answers and its status code (RFC 3463). Pure.

Many servers report a fault of ours only at RCPT TO or after DATA, with the codes that they also use for recipients. So
both drastic outcomes need a reply that leaves no doubt: suppressing an address, and holding back all emails. In doubt,
only this email waits.
"""

from __future__ import annotations

import re
import smtplib
from dataclasses import dataclass
from enum import Enum, auto


class SmtpCommand(Enum):
    SESSION = auto()  # the greeting, EHLO, STARTTLS, AUTH and MAIL FROM: the server does not know the recipient yet
    RCPT = auto()
    DATA = auto()


@dataclass(frozen=True)
class SmtpReply:
    command: SmtpCommand
    code: int
    text: str


class ReplyMeaning(Enum):
    OUTAGE = auto()  # every email would get this reply
    TOO_MANY_CONNECTIONS = auto()  # an outage that fewer connections would avoid
    ABOUT_US = auto()  # our sender, host or account, but emails to other recipients may get through
    NO_MAILBOX = auto()  # the address does not exist, or is disabled
    MAILBOX_BUSY = auto()  # the mailbox may accept the email later
    EMAIL_REFUSED = auto()  # this email will not be accepted, but the address works
    UNCLEAR = auto()


STATUS = re.compile(r"\s*#?[45]\.(\d{1,3}\.\d{1,3})\b")
ADDRESS = re.compile(r"""(?:"[^"]{0,64}"|[^\s<>"@]{1,64})@[\w.-]*\w""")
LINK = re.compile(r"https?://\S+")
SIGN_IN_FIRST = {530, 534, 535, 538}
# Statuses are written without their first digit, which only repeats that of the reply code.
# A bad sender (RFC 3463), Gmail's daily limit, and Microsoft's limits and “send as” errors.
OUR_ACCOUNT = {"1.7", "1.8", "4.5", "1.90", "2.251", "2.252", "2.253", "2.254", "2.255"}
BAD_ADDRESS = {"1.1", "1.2", "1.3", "1.6", "1.10"}
MAILBOX_FULL, TOO_LARGE = "2.2", {"2.3", "3.4"}


def _any_of(*patterns: str) -> re.Pattern[str]:
    return re.compile("|".join(patterns))


ABOUT_US = _any_of(
    r"sender|\b(?:mail|envelope|header)[ -]from\b|\bfrom:? (?:address|header|domain)|return[ -]path|send ?as",
    r"\brelay(?! recipient table)|rcpthosts|not our customer",
    r"client host|\b(?:helo|ehlo|ip|ptr|rdns|spf|dkim|dmarc|tls|starttls|rbl|dnsbl)\b|reverse (?:dns|hostname)",
    r"authenticat|authori[sz]|\bauth\b|log(?:ged)? ?in\b|not verified|access denied: user",
    r"(?:black|block) ?list|spamhaus|reputation",
    r"(?:sending|daily|hourly|submission|message|rate) ?(?:quota|limit|rate)|throttl",
    r"too many (?:e?mails|messages|recipients)",
    r"storedrv\.submission|sending (?:is )?(?:paused|suspended)|local problem",
)
NO_MAILBOX = _any_of(
    r"(?:unknown|invalid|no such|non-?existent) (?:local |e-?mail )?(?:user|recipient|mailbox|address|account|name)",
    r"(?:user|recipient|mailbox|address|account)(?: is| was)? (?:unknown|not found|(?:does not|doesn't|not) exist)",
    r"no mailbox|unroute?able address",
)
DISABLED = _any_of(r"disabled|inactive|deactivated|discontinued")
# Microsoft's documented replies for unknown mailboxes, whose statuses mean something else elsewhere.
NO_MAILBOX_AT_MICROSOFT = {"4.1": "recipient address rejected: access denied", "5.0": "mailbox unavailable"}
TOO_MANY_CONNECTIONS = _any_of(
    r"(?:too many|maximum number of) (?:concurrent |simultaneous )?(?:smtp )?(?:connections|sessions)",
    r"(?:connections?|sender thread) limit (?:exceeded|reached)",
)
GREYLISTED = _any_of(r"gr[ae]y ?list")
LIMIT = _any_of(r"limit|quota|exceed|reached|too many|\bmax|\b(?:only|more than) \d")
PERIOD = _any_of(r"\b(?:minutes?|hours?|hourly|hrs?|\d+ ?h|day|daily|today|week|weekly|month|monthly)\b")
OUTGOING = _any_of(r"\b(?:outgoing|outbound|send|sending) (?:e?mails? |messages? )?(?:limit|quota)")
# 5.3 is “too many recipients”. Our emails have one, so the server counts those of the whole session.
FULL_SESSION = _any_of(r"^\s*#?[45]\.5\.3\b", r"\b(?:per|this|one|single|same) (?:smtp )?(?:session|connection)\b")


def find_reply(error: BaseException) -> SmtpReply | None:
    """Returns the server's reply in an error of smtplib, if it has one."""
    match error:
        case smtplib.SMTPRecipientsRefused(recipients=recipients) if recipients:
            return _decode(SmtpCommand.RCPT, *max(recipients.values()))
        case smtplib.SMTPDataError(smtp_code=code, smtp_error=text):
            return _decode(SmtpCommand.DATA, code, text)
        case smtplib.SMTPResponseException(smtp_code=code, smtp_error=text):
            return _decode(SmtpCommand.SESSION, code, text)
        case _:
            return None


def _decode(command: SmtpCommand, code: int, text: bytes | str) -> SmtpReply:
    if isinstance(text, bytes):
        text = text.decode(errors="replace")
    return SmtpReply(command, code, text)


def asks_to_slow_down(reply: SmtpReply) -> bool:
    """Returns whether a reply says “later”, and is not only about this email."""
    meaning = classify_reply(reply.command, reply.code, reply.text)
    return 400 <= reply.code < 500 and meaning in {ReplyMeaning.OUTAGE, ReplyMeaning.TOO_MANY_CONNECTIONS}


def blames_session(reply: SmtpReply) -> bool:
    """Returns whether a reply says that this session takes no further email."""
    return bool(FULL_SESSION.search(reply.text.lower()))


def classify_reply(command: SmtpCommand, code: int, text: str) -> ReplyMeaning:
    """Returns what a reply other than success means. `text` is without the reply code."""
    found = STATUS.match(text)
    status = found[1] if found else ""
    # Replies repeat the address, which must not be read as the server's words. Each line may repeat the status.
    words = " ".join(word for word in ADDRESS.sub("", LINK.sub("", text)).lower().split() if not STATUS.fullmatch(word))
    may_quote_recipients_server = command is SmtpCommand.RCPT and code not in {421, 432}
    if not may_quote_recipients_server and TOO_MANY_CONNECTIONS.search(words):
        return ReplyMeaning.TOO_MANY_CONNECTIONS
    if command is SmtpCommand.SESSION or code in SIGN_IN_FIRST or status in OUR_ACCOUNT:
        return ReplyMeaning.OUTAGE
    if code < 500:
        return _classify_temporary(command, code, status, words)
    if ABOUT_US.search(words) or _names_quota(words):
        return ReplyMeaning.ABOUT_US
    if status in BAD_ADDRESS or (command is SmtpCommand.RCPT and _names_no_mailbox(status, words)):
        return ReplyMeaning.NO_MAILBOX
    if status in TOO_LARGE or (command is SmtpCommand.RCPT and status == MAILBOX_FULL):
        return ReplyMeaning.EMAIL_REFUSED
    return ReplyMeaning.UNCLEAR


def _classify_temporary(command: SmtpCommand, code: int, status: str, words: str) -> ReplyMeaning:
    is_system = status.startswith(("3.", "4."))  # the mail system, or its network
    if command is SmtpCommand.DATA and (is_system or code in {421, 454}):
        return ReplyMeaning.OUTAGE
    if GREYLISTED.search(words):
        return ReplyMeaning.MAILBOX_BUSY
    if ABOUT_US.search(words) or status.startswith("3."):
        return ReplyMeaning.ABOUT_US
    return ReplyMeaning.MAILBOX_BUSY if status.startswith(("1.", "2.")) else ReplyMeaning.UNCLEAR


def _names_quota(words: str) -> bool:
    """Returns whether we have used up a quota. That ends by itself, although many servers report it as permanent."""
    if OUTGOING.search(words):
        return True
    return bool(LIMIT.search(words) and PERIOD.search(words))


def _names_no_mailbox(status: str, words: str) -> bool:
    if status == "2.1":  # also Gmail's status for a mailbox that gets too many emails
        return bool(DISABLED.search(words) or NO_MAILBOX.search(words))
    if status in NO_MAILBOX_AT_MICROSOFT and NO_MAILBOX_AT_MICROSOFT[status] in words:
        return True
    return not status.startswith("7.") and bool(NO_MAILBOX.search(words))  # a policy may be about anybody
