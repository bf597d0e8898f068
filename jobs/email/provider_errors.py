"""Turns an email provider's answer, over SMTP or HTTP, into the error that decides what happens to the email.

An answer that every email would get means that the provider is unavailable: a timeout, a server error, too many
requests, and also a key, sender or account that it does not accept. So a wrong setting creates no dead letters. The
reasons quote the provider, without email addresses.
"""

from __future__ import annotations

import re
import smtplib
import ssl
from typing import Any

from jobs.email.smtp_replies import ADDRESS, ReplyMeaning, SmtpReply, classify_reply, find_reply
from jobs.errors import AwayError, PermanentError, RefusedError, RejectedError, ThrottledError, TransientError

KEY_REUSED = "invalid_idempotent_request"  # Resend's error for another email under the same idempotency key
# Statuses that every email would get: they are about our key or account, the address of the API, or our rate.
STATUSES_FOR_ALL_EMAILS = {401, 402, 403, 404, 405, 407, 408, 421, 425, 429, 451}
SENDER_NOT_ACCEPTED = {
    *("400", "401"),  # Postmark: the sender signature is unknown or unconfirmed
    *("10", "405", "412", "413", "422", "1480"),  # Postmark: our token, account, server or IP address may not send
    *("invalid_from_address", "invalid_access", "invalid_region"),  # Resend
}
# Postmark's 300 and Resend's validation_error are for any field. Only their text says that it is one of our settings.
OUR_SETTING = re.compile(r"""['"`](?:from|reply[-_]?to)['"`]|sender signature|api key|domain is not verified""", re.I)
STREAM_NOT_ACCEPTED = {"1235", "1236"}  # Postmark. Emails of our other message stream may get through
TOO_LARGE = 413
GATEWAY_LOST_ANSWER = {502, 504}  # the provider’s own servers may have accepted the email behind the gateway
LONGEST_PAUSE = 5.0  # seconds of Retry-After that are a pause between requests; more is an outage
LONGEST_QUOTE = 400  # characters
FEWER_CONNECTIONS = "If our workers use them all, lower MAIL_AT_ONCE."
NOT_TLS = (
    "The mail server answered without TLS. Use STARTTLS, or its port for TLS, usually 465. If the port is right, the"
    " server may have too many connections."
)
SERVER_LACKS = {
    "STARTTLS extension not supported": (
        "The mail server does not offer STARTTLS on this port. Use a port with encryption, usually 587."
    ),
    "AUTH extension not supported": (
        "The mail server does not offer sign-in (AUTH) on this connection. Turn on TLS, which many servers require"
        " first, or remove the user name and password."
    ),
    "No suitable authentication method": (
        "The mail server offers no sign-in with a password (PLAIN, LOGIN or CRAM-MD5). Turn on TLS, or allow passwords"
        " for SMTP at your provider."
    ),
}


class ServerFullError(AwayError, ThrottledError):
    """The mail server seems to have no room for another connection.

    The circuit breaker counts it as a failure. But the email comes back after a short pause instead of a backoff, since
    another worker may have the connections.
    """


class SenderRejectedError(RejectedError):
    """The reply is about our sender, host or account.

    `is_selective`: the server has accepted another email since it first rejected this one.
    """

    is_selective = False


class UnclearRefusalError(RejectedError):
    """The server refuses the email for good, and does not say whether we or the recipient are the reason."""


class AlreadyAcceptedError(Exception):
    """The provider has accepted an email with this key before, so it must not be sent again."""


def error_from_http(status: int, code: str | None, retry_after: float, text: str = "") -> Exception:
    """Returns what an HTTP status other than success means. `code` and `text` are the provider's own, if any."""
    if status == 409 and code == KEY_REUSED:
        return AlreadyAcceptedError("The email provider has accepted an email with this key before.")
    if status == 409:  # an earlier attempt with the same key is still in progress
        reason = "The email provider is still processing an earlier attempt to send this email (409)."
        return TransientError(reason, retry_after=max(retry_after, 1.0), may_have_happened=True)
    if status == 429 and 0 < retry_after <= LONGEST_PAUSE:
        return ThrottledError("The email provider asked for a short pause (429).", retry_after=retry_after)
    if status in STATUSES_FOR_ALL_EMAILS or not 400 <= status < 500:
        reason = f"The email provider is unavailable: it answered {quote(status, text)}."
        return AwayError(reason, retry_after=retry_after, may_have_happened=status in GATEWAY_LOST_ANSWER)
    answer = quote(status, f"{code or ''} {text}")
    if code in SENDER_NOT_ACCEPTED or OUR_SETTING.search(text):
        return AwayError(f"The email provider does not accept our sender or account: it answered {answer}.")
    if code in STREAM_NOT_ACCEPTED:
        return SenderRejectedError(f"The email provider does not accept our message stream: it answered {answer}.")
    is_from_provider = code is not None or status == TOO_LARGE  # and not from a proxy, which may refuse all emails
    kind = PermanentError if is_from_provider else UnclearRefusalError
    return kind(f"The email provider refused the email: it answered {quote(status, text)}.")


def error_from_smtp(error: smtplib.SMTPException | OSError) -> Exception:
    """Returns what an SMTP error means. smtp_replies.py reads the server's reply."""
    if reply := find_reply(error):
        return _error_from_reply(reply)
    match error:
        case smtplib.SMTPException() if lack := _describe_lack(error):
            return AwayError(lack)
        case ssl.SSLError(reason="WRONG_VERSION_NUMBER" | "RECORD_LAYER_FAILURE"):  # by OpenSSL's version
            return ServerFullError(NOT_TLS)
        case _:
            return AwayError(f"The email provider cannot be reached ({type(error).__name__}).")


def _describe_lack(error: smtplib.SMTPException) -> str:
    """Returns what the server does not offer, if that is the error. smtplib tells these apart only by their texts."""
    return next((sentence for words, sentence in SERVER_LACKS.items() if words in str(error)), "")


def _error_from_reply(reply: SmtpReply) -> Exception:
    answer = f"it answered {quote(reply.code, reply.text)}."
    match classify_reply(reply.command, reply.code, reply.text):
        case ReplyMeaning.OUTAGE:
            return AwayError(f"The email provider is unavailable: {answer}")
        case ReplyMeaning.TOO_MANY_CONNECTIONS:
            return ServerFullError(f"The email provider allows no further connection: {answer} {FEWER_CONNECTIONS}")
        case ReplyMeaning.ABOUT_US:
            return SenderRejectedError(f"The email provider does not accept emails from us: {answer}")
        case ReplyMeaning.NO_MAILBOX:
            return RefusedError(f"The email provider refused the recipient: {answer}")
        case ReplyMeaning.MAILBOX_BUSY:
            return AwayError(f"The recipient’s mailbox does not accept emails at the moment: {answer}", whole=False)
        case ReplyMeaning.EMAIL_REFUSED:
            return PermanentError(f"The email provider refused the email: {answer}")
        case ReplyMeaning.UNCLEAR:
            kind = UnclearRefusalError if reply.code >= 500 else RejectedError
            return kind(f"The email provider refused the email: {answer}")


def quote(code: int, text: str) -> str:
    """Returns an answer in one line, for operators. Of addresses, only the domain stays."""
    words = ADDRESS.sub(lambda address: f"[address at {address[0].rpartition('@')[2]}]", " ".join(text.split()))
    return f"{code} {words[:LONGEST_QUOTE]}".rstrip(" .")


def parse_error_code(document: Any) -> str | None:
    """Returns Resend's name of an error, {"name": …}, or Postmark's number, {"ErrorCode": …}."""
    if not isinstance(document, dict):
        return None
    name, code = document.get("name"), document.get("ErrorCode")
    return name if isinstance(name, str) else str(code) if isinstance(code, int) else None


def parse_error_text(document: Any) -> str:
    """Returns Resend's {"message": …} or Postmark's {"Message": …}."""
    text = document.get("message") or document.get("Message") if isinstance(document, dict) else None
    return text if isinstance(text, str) else ""
