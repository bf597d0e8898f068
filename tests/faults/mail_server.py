"""Simulates a mail server for the crash-point tests. It remembers accepted emails across processes, and each call of it
is a crash point.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

from django.core.mail.backends.base import BaseEmailBackend

from tests.faults.crash import Points

BACKEND = "tests.faults.mail_server.WritingBackend"
points: Points | None = None  # of the current run
file: Path | None = None  # of the current test


class WritingBackend(BaseEmailBackend):
    """Writes one line per email: its Message-ID."""

    def send_messages(self, messages: Any) -> int:
        def accept() -> int:
            assert file is not None
            with file.open("a") as accepted:
                accepted.writelines(f"{message.extra_headers['Message-ID']}\n" for message in messages)
            return len(messages)

        return int(points.wrap(accept)) if points else accept()


def begin(path: Path | None) -> None:
    """Sets the file for accepted emails; None at the end of a test."""
    global points, file
    points, file = None, path


def forget() -> None:
    assert file is not None
    file.unlink(missing_ok=True)


def accepted() -> list[str]:
    """Returns the Message-IDs in order."""
    assert file is not None
    return file.read_text().splitlines() if file.exists() else []
