"""Defines the findings of the doctor's checks. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum


class FindingLevel(StrEnum):
    OK = "ok"
    NOTE = "note"  # could not be checked from here, or could be better; nothing is wrong
    WARN = "warn"  # works now, but may not for long, or not for everybody
    FAIL = "fail"  # a guarantee does not hold


@dataclass(frozen=True, slots=True)
class Finding:
    """What a check found and why it matters, and how to fix it.

    Programs read `check` in the JSON output, so its names must not change.
    """

    check: str
    level: FindingLevel
    message: str
    remedy: str = ""

    def as_json(self) -> dict[str, str]:
        return {"check": self.check, "level": self.level.value, "says": self.message, "do": self.remedy}


def ok(check: str, message: str) -> Finding:
    return Finding(check, FindingLevel.OK, message)


def note(check: str, message: str, remedy: str) -> Finding:
    return Finding(check, FindingLevel.NOTE, message, remedy)


def warn(check: str, message: str, remedy: str) -> Finding:
    return Finding(check, FindingLevel.WARN, message, remedy)


def fail(check: str, message: str, remedy: str) -> Finding:
    return Finding(check, FindingLevel.FAIL, message, remedy)


def exit_code(findings: Sequence[Finding]) -> int:
    """Returns 1 for a failure, 2 for warnings only, else 0. `manage.py status` has them the other way round."""
    levels = {finding.level for finding in findings}
    return 1 if FindingLevel.FAIL in levels else 2 if FindingLevel.WARN in levels else 0
