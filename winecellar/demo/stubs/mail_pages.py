"""Shows the received emails in the browser, without scripts.

Answers only requests addressed to this machine, so that no other website can read the emails.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from html import escape
from http import HTTPStatus

from winecellar.demo.stubs.http_server import StubHandler, StubServer
from winecellar.demo.stubs.mail_store import Mailbox, StoredEmail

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
