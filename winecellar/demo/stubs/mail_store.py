"""Stores the emails that the simulated mail server received.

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
from pathlib import Path

MAX_EMAILS = 500
WINE_LINK = re.compile(r"/wines/([\w-]+)\s")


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
        line["wine_ids"] = WINE_LINK.findall(self.text)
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
    """An email in the log.

    `alert_id` and `event_id` are those of its first wine, or None and empty if the email is not about an alert.
    `wine_ids` has each link to a wine in its text.
    """

    received_at: datetime
    alert_id: int | None
    event_id: str
    message_id: str
    to: str
    subject: str
    wine_ids: Sequence[str] = ()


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
