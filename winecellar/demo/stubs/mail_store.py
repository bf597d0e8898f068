"""Stores the emails that the simulated mail server received, and shows them in the browser, without scripts.

The newest are in memory, and a JSON line for each in a file.
"""

from __future__ import annotations

import json
import re
import threading
from collections import deque
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from email import message_from_bytes, policy
from email.message import EmailMessage
from html import escape
from http import HTTPStatus
from pathlib import Path

from winecellar.demo.stubs.scripts import StubHandler, StubServer

MAX_EMAILS = 500


@dataclass(frozen=True)
class StoredEmail:
    """An email that the demo received. `text` and `html` are empty if the email has no such part."""

    number: int
    received_at: datetime
    sender: str
    recipients: tuple[str, ...]
    subject: str
    message_id: str
    event_id: str
    alert_id: str
    text: str
    html: str

    def as_line(self) -> str:
        line = {name: getattr(self, name) for name in ("message_id", "event_id", "alert_id", "subject")}
        line |= {"received_at": self.received_at.isoformat(), "to": list(self.recipients)}
        return json.dumps(line, ensure_ascii=False)


class Mailbox:
    """Keeps the newest `MAX_EMAILS` emails and logs all of them. Thread-safe."""

    def __init__(self, log: Path) -> None:
        log.parent.mkdir(parents=True, exist_ok=True)
        self._log = log.open("a", encoding="utf-8")
        self._emails: deque[StoredEmail] = deque(maxlen=MAX_EMAILS)
        self._lock = threading.Lock()
        self.count = 0  # of all emails received, including those no longer kept

    def add(self, content: bytes, *, sender: str, recipients: list[str], received_at: datetime) -> None:
        """Logs an email, then keeps it. Accepts malformed emails; parts that cannot be read are empty."""
        message = message_from_bytes(content, policy=policy.default)
        with self._lock:
            self.count += 1
            email = StoredEmail(
                number=self.count,
                received_at=received_at.astimezone(UTC),
                sender=sender,
                recipients=tuple(recipients),
                subject=" ".join(str(message.get("Subject", "")).split()),
                message_id=str(message.get("Message-ID", "")).strip(),
                event_id=str(message.get("X-Winecellar-Event-ID", "")).strip(),
                alert_id=str(message.get("X-Winecellar-Alert-ID", "")).strip(),
                text=_read_part(message, "plain"),
                html=_read_part(message, "html"),
            )
            self._log.write(email.as_line() + "\n")
            self._log.flush()
            self._emails.append(email)

    def newest_first(self) -> list[StoredEmail]:
        with self._lock:
            return list(reversed(self._emails))

    def get(self, number: int) -> StoredEmail | None:
        with self._lock:
            return next((email for email in self._emails if email.number == number), None)

    def close(self) -> None:
        self._log.close()


def _read_part(message: EmailMessage, kind: str) -> str:
    part = message.get_body(preferencelist=(kind,))
    if part is None:
        return ""
    try:
        return str(part.get_content())
    except (LookupError, UnicodeError):  # unknown charset
        return ""


@dataclass(frozen=True, slots=True)
class ReceivedEmail:
    """An email in the log. `alert_id` is None and `event_id` empty if the email is not about an alert."""

    received_at: datetime
    alert_id: int | None
    event_id: str
    message_id: str
    to: str
    subject: str


class MailLog:
    """Follows the log of a mail server in another process."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._position = 0

    def read_new(self) -> list[ReceivedEmail]:
        """Returns the emails received since the last call."""
        if not self._path.exists():
            return []
        with self._path.open("rb") as lines:
            lines.seek(self._position)
            content = lines.read()
        complete = content[: content.rfind(b"\n") + 1]  # the last line may be half written
        self._position += len(complete)
        return [_parse_log_line(line) for line in complete.splitlines()]


def _parse_log_line(line: bytes) -> ReceivedEmail:
    row = json.loads(line)
    row["received_at"] = datetime.fromisoformat(row["received_at"])
    row["alert_id"] = int(row["alert_id"]) if row["alert_id"].isdigit() else None
    row["to"] = ", ".join(row["to"])
    return ReceivedEmail(**row)


# --- Pages: only for requests addressed to this machine, so that no other website can read the emails -----------

PAGE_POLICY = "default-src 'none'; style-src 'self'; frame-src 'self'; base-uri 'none'; form-action 'none'"
# An email may bring its own style, and pictures from a site on this machine, but no script, request or form.
EMAIL_POLICY = (
    "default-src 'none'; style-src 'unsafe-inline'; img-src data: http://127.0.0.1:* http://localhost:*; "
    "form-action 'none'; frame-ancestors 'self'; "
    "sandbox allow-popups allow-popups-to-escape-sandbox"
)
REFRESH_SECONDS = 3
# Matches http and https addresses in text, without a closing bracket or full stop.
LINK = re.compile(r"https?://[^\s<>\"']+[^\s<>\"'.,;:!?)\]]")


STYLE = """
:root { color-scheme: light dark; --paper: #fbf9f6; --ink: #221c1a; --soft: #6d625d; --line: #ddd3cb; --wine: #7a1f34 }
@media (prefers-color-scheme: dark) {
  :root { --paper: #1b1715; --ink: #efe8e2; --soft: #a89b94; --line: #3d3430; --wine: #e39aac }
}
* { box-sizing: border-box }
body { margin: 0 auto; max-width: 52rem; padding: 1.5rem 1rem 3rem; background: var(--paper); color: var(--ink);
  font: 1rem/1.5 system-ui, sans-serif }
h1 { font: 600 1.56rem/1.25 ui-serif, Georgia, serif; margin: 0 0 .5rem; overflow-wrap: anywhere }
h2 { font: 600 1.1rem/1.3 ui-serif, Georgia, serif; margin: 2rem 0 .5rem }
p { margin: 0 0 1rem } .soft, time, dt { color: var(--soft) }
a { color: var(--wine) } a:focus-visible { outline: 3px solid var(--wine); outline-offset: 2px }
ul { list-style: none; margin: 1.5rem 0 0; padding: 0; border-top: 1px solid var(--line) }
li { border-bottom: 1px solid var(--line) }
li a { display: block; padding: .7rem .25rem; color: inherit; text-decoration: none }
li a:hover strong { text-decoration: underline } li strong { display: block; font-weight: 600; overflow-wrap: anywhere }
li span, li time { font-size: .9rem; font-variant-numeric: tabular-nums }
dl { display: grid; grid-template-columns: max-content 1fr; gap: .15rem 1rem; margin: 1rem 0; font-size: .9rem }
dd { margin: 0; overflow-wrap: anywhere }
pre { white-space: pre-wrap; overflow-wrap: anywhere; margin: 0; padding: 1rem; border: 1px solid var(--line);
  font: .95rem/1.55 ui-monospace, monospace }
iframe { width: 100%; height: 34rem; border: 1px solid var(--line); background: #fff }
"""


class MailboxServer(StubServer):
    def __init__(self, port: int, mailbox: Mailbox) -> None:
        super().__init__(port, _MailboxHandler)
        self.mailbox = mailbox


class _MailboxHandler(StubHandler):
    server: MailboxServer
    server_version = "winecellar-mail"
    timeout = 10

    def do_GET(self) -> None:  # noqa: N802
        status, kind, content = self._find_page(self.path.partition("?")[0])
        headers = {
            "Content-Security-Policy": EMAIL_POLICY if self.path.endswith("/html") else PAGE_POLICY,
            "X-Content-Type-Options": "nosniff",
            "Referrer-Policy": "no-referrer",
            "Cache-Control": "no-store",
        }
        self.respond(status, content, f"text/{kind}; charset=utf-8", headers)

    def _find_page(self, path: str) -> tuple[HTTPStatus, str, str]:
        """Returns status, content type and content."""
        host = self.headers.get("Host", "").rpartition(":")[0]
        if host not in {"127.0.0.1", "localhost"}:
            return HTTPStatus.MISDIRECTED_REQUEST, "plain", "This address is for this machine only.\n"
        if path == "/":
            return HTTPStatus.OK, "html", list_page(self.server.mailbox.newest_first(), self.server.mailbox.count)
        if path == "/style.css":
            return HTTPStatus.OK, "css", STYLE
        match = re.fullmatch(r"/mail/([0-9]{1,9})(/html)?", path)
        email = self.server.mailbox.get(int(match[1])) if match else None
        if match is None or email is None:
            missing = '<h1>Email not found</h1>\n<p>It may have been deleted. <a href="/">All emails</a></p>'
            return HTTPStatus.NOT_FOUND, "html", _page("Email not found", missing)
        return HTTPStatus.OK, "html", html_part(email) if match[2] else email_page(email)


def list_page(emails: Sequence[StoredEmail], count: int) -> str:
    """Lists the emails, newest first, and reloads itself."""
    rows = "".join(
        f'<li><a href="/mail/{email.number}"><strong>{escape(email.subject) or "(no subject)"}</strong>'
        f"<span class=soft>to {escape(', '.join(email.recipients))}</span> · {_time(email)}</a></li>\n"
        for email in emails
    )
    summary = f"{count} since the demo started." if count else "No emails yet. New ones appear here automatically."
    if len(emails) < count:
        summary = f"{count} since the demo started (newest {len(emails)} shown)."
    return _page(
        "Emails",
        f"<h1>Emails</h1>\n<p class=soft>The demo’s emails stay on this machine. {summary}</p>\n"
        + (f"<ul>\n{rows}</ul>" if emails else ""),
        f'<meta http-equiv="refresh" content="{REFRESH_SECONDS}">',
    )


def email_page(email: StoredEmail) -> str:
    """Shows headers, text, and the HTML in a sandboxed frame."""
    fields = {
        "From": escape(email.sender),
        "To": escape(", ".join(email.recipients)),
        "Received": _time(email),
        "Message-ID": escape(email.message_id),
        "Event": escape(email.event_id),
        "Alert": escape(email.alert_id),
    }
    head = "".join(f"<dt>{name}</dt><dd>{value}</dd>" for name, value in fields.items() if value)
    parts = ""
    if email.html:
        parts += (
            f'<h2>As HTML</h2>\n<iframe title="The email as HTML" src="/mail/{email.number}/html" '
            'sandbox="allow-popups allow-popups-to-escape-sandbox"></iframe>\n'
        )
    if email.text:
        parts += f"<h2>As text</h2>\n<pre>{_add_links(email.text)}</pre>\n"
    subject = escape(email.subject) or "(no subject)"
    return _page(
        subject,
        f'<p><a href="/">← All emails</a></p>\n<h1>{subject}</h1>\n<dl>{head}</dl>\n'
        f"{parts or '<p>This email has no text.</p>'}",
    )


def html_part(email: StoredEmail) -> str:
    """Returns the HTML as sent, except that its links open outside the frame."""
    return re.sub(r"(<head[^>]*>)", r'\1<base target="_blank">', email.html, count=1, flags=re.IGNORECASE)


def _page(title: str, main: str, head: str = "") -> str:
    return (
        f'<!doctype html>\n<html lang="en">\n<head><meta charset="utf-8">{head}'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        f'<title>{title} · winecellar demo</title><link rel="stylesheet" href="/style.css"></head>\n'
        f"<body>\n<main>\n{main}\n</main>\n</body>\n</html>\n"
    )


def _time(email: StoredEmail) -> str:
    return f'<time datetime="{email.received_at.isoformat()}">{email.received_at:%H:%M:%S} UTC</time>'


def _add_links(text: str) -> str:
    """Escapes text and turns its addresses into links."""
    parts, end = [], 0
    for match in LINK.finditer(text):
        address = escape(match.group())
        parts += [
            escape(text[end : match.start()]),
            f'<a href="{address}" target="_blank" rel="noopener">{address}</a>',
        ]
        end = match.end()
    return "".join(parts) + escape(text[end:])
