"""Has the wording that the doctor and the commands for backups share."""

from collections.abc import Sequence


def shorten(names: Sequence[str], limit: int = 3) -> str:
    """Lists the first names and counts the others."""
    others = f" and {len(names) - limit} others" if len(names) > limit else ""
    return ", ".join(names[:limit]) + others
