"""Keeps the numbers of erased accounts in a file beside the backups, for a restore after the database was lost.

A line has an account's number, and when it was created and erased.
"""

from __future__ import annotations

import fcntl
import os
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from datetime import datetime
from pathlib import Path
from typing import TextIO

import structlog
from django.conf import settings

from winecellar.deployment.models import Erasure

log = structlog.get_logger(__name__)

NAME = ".erasures"


def add(erasures: Iterable[Erasure]) -> None:
    """Does nothing but log if this process cannot write there, as in a web server's sandbox. See `add_missing`."""
    try:
        with _open_locked() as file:
            _write(file, erasures)
    except OSError as error:
        log.info("erasure.not_saved_with_backups", reason=error.strerror)


def add_missing(erasures: Iterable[Erasure]) -> None:
    """Adds those that the file lacks. Does nothing on a host without the folder, which has no backups."""
    saved = {(each.number, each.joined_at, each.erased_at) for each in read()}
    missing = [each for each in erasures if (each.number, each.joined_at, each.erased_at) not in saved]
    if missing and _path().parent.is_dir():
        add(missing)


def read() -> list[Erasure]:
    try:
        return _parse(_path().read_text(errors="replace"))
    except OSError:
        return []


def delete_old(*, before: datetime) -> None:
    if all(each.erased_at >= before for each in read()):
        return
    with suppress(OSError), _open_locked() as file:
        recent = [each for each in read() if each.erased_at >= before]
        file.truncate(0)
        _write(file, recent)


def _path() -> Path:
    return Path(settings.BACKUP_FOLDER, NAME)


@contextmanager
def _open_locked() -> Iterator[TextIO]:
    with os.fdopen(os.open(_path(), os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600), "a") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield file


def _write(file: TextIO, erasures: Iterable[Erasure]) -> None:
    for each in erasures:
        file.write(f"{each.number} {each.joined_at.isoformat()} {each.erased_at.isoformat()}\n")
    file.flush()
    os.fsync(file.fileno())


def _parse(text: str) -> list[Erasure]:
    erasures = []
    for line in text.splitlines():
        with suppress(ValueError):  # a power cut has left a part of the line
            number, *times = line.split()
            joined_at, erased_at = map(_parse_time, times)
            erasures.append(Erasure(number=int(number), joined_at=joined_at, erased_at=erased_at))
    return erasures


def _parse_time(text: str) -> datetime:
    time = datetime.fromisoformat(text)
    if time.tzinfo is None:
        raise ValueError(text)
    return time
