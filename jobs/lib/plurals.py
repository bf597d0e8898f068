"""Writes a number with its noun. Pure."""

from __future__ import annotations


def count_of(number: int, noun: str) -> str:
    """Returns “1 dead letter” or “1,023 dead letters”."""
    return f"{number:,} {noun}{'' if number == 1 else 's'}"
