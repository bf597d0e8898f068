"""Turns an email provider's answer, over SMTP or HTTP, into the error that decides what happens to the email.

An answer that every email would get means that the provider is unavailable: a timeout, a server error, too many
requests, and also a key, sender or account that it does not accept. So a wrong setting creates no dead letters. The
reasons contain codes only, no address and none of the provider's text.
"""

from __future__ import annotations

import re
import smtplib
from typing import Any

from jobs.errors import AwayError, PermanentError, RefusedError, ThrottledError, TransientError

KEY_REUSED = "invalid_idempotent_request"  # Resend's error for another email under the same idempotency key
# Statuses that every email would get: they are about our key, the address of the API, or our rate.
STATUSES_FOR_ALL_EMAILS = {401, 402, 403, 404, 405, 407, 408, 421, 425, 429}
# The sender or our account is not accepted: Postmark's ErrorCode for unknown and unconfirmed sender signatures and for
# accounts that may not send, and Resend's name for the same.
SENDER_NOT_ACCEPTED = {"400", "401", "405", "412", "413", "invalid_from_address"}
GATEWAY_LOST_ANSWER = {502, 504}  # the provider’s own servers may have accepted the email behind the gateway
LONGEST_PAUSE = 5.0  # seconds of Retry-After that are a pause between requests; more is an outage


class RefusedByPolicyError(TransientError):
    """The server's policy refuses the email (5.7.z): because of its recipient, or because of us."""


class AlreadyAcceptedError(Exception):
    """The provider has accepted an email with this key before, so it must not be sent again."""


def error_from_http(status: int, code: str | None, retry_after: float) -> Exception:
    """Returns what an HTTP status other than success means. `code`: the provider's own name of the error, if any."""
    if status == 409 and code == KEY_REUSED:
        return AlreadyAcceptedError("The email provider has accepted an email with this key before.")
    if status == 409:  # an earlier attempt with the same key is still in progress
        reason = "The email provider is still processing an earlier attempt to send this email (409)."
        return TransientError(reason, retry_after=max(retry_after, 1.0), may_have_happened=True)
    if status == 429 and 0 < retry_after <= LONGEST_PAUSE:
        return ThrottledError("The email provider asked for a short pause (429).", retry_after=retry_after)
    if status in STATUSES_FOR_ALL_EMAILS or not 400 <= status < 500:
        reason = f"The email provider is unavailable: it answered {status}."
        return AwayError(reason, retry_after=retry_after, may_have_happened=status in GATEWAY_LOST_ANSWER)
    if code in SENDER_NOT_ACCEPTED:
        return AwayError(f"The email provider does not accept our sender or account: it answered {status} {code}.")
    return PermanentError(f"The email provider refused the email: it answered {status}.")


def error_from_smtp(error: smtplib.SMTPException | OSError) -> Exception:
    """Returns what an SMTP error means, by its reply code and status code (RFC 3463).

    After a reply code of 4yz a retry may succeed, after 5yz not (RFC 5321, 4.2.1).
    """
    match error:
        case smtplib.SMTPRecipientsRefused(recipients=recipients):
            code, text = max(recipients.values(), default=(0, b""))
            if 500 <= code < 600:
                return _error_from_refusal(code, text, of_recipient=True)
            # Greylisted or full: only this email waits.
            return AwayError(f"The recipient’s mailbox does not accept emails at the moment ({code}).", whole=False)
        case smtplib.SMTPDataError(smtp_code=code, smtp_error=text) if 500 <= code < 600:
            return _error_from_refusal(code, text, of_recipient=False)
        case smtplib.SMTPResponseException(smtp_code=code):
            return AwayError(f"The email provider is unavailable: it answered {code}.")
        case _:
            return AwayError(f"The email provider cannot be reached ({type(error).__name__}).")


STATUS = re.compile(rb"\s*(5\.\d{1,3}\.\d{1,3})\b")
# RFC 3463: “bad sender's mailbox address syntax” and “bad sender's system address”.
BAD_SENDER = {"5.1.7", "5.1.8"}
MAILBOX_DISABLED = "5.2.1"


def _error_from_refusal(code: int, text: bytes | str, *, of_recipient: bool) -> Exception:
    """Returns what a 5yz reply means. `of_recipient`: it answers RCPT TO, not the email's text."""
    found = STATUS.match(text.encode(errors="replace") if isinstance(text, str) else text)
    status = found[1].decode() if found else ""
    reason = f"{code} {status}".rstrip()
    if code in {530, 535} or status in BAD_SENDER:  # we must sign in, or may not send as this sender
        return AwayError(f"The email provider does not accept our sender or account: it answered {reason}.")
    if status.startswith("5.7."):
        return RefusedByPolicyError(f"The email provider’s policy refused the email: it answered {reason}.")
    about_address = status.startswith("5.1.") or status == MAILBOX_DISABLED
    if about_address or (of_recipient and not status and code in {550, 551, 553}):
        return RefusedError(f"The email provider refused the recipient: it answered {reason}.")
    return PermanentError(f"The email provider refused the email: it answered {reason}.")


def parse_error_code(document: Any) -> str | None:
    """Returns Resend's name of an error, {"name": …}, or Postmark's number, {"ErrorCode": …}."""
    if not isinstance(document, dict):
        return None
    name, code = document.get("name"), document.get("ErrorCode")
    return name if isinstance(name, str) else str(code) if isinstance(code, int) else None
