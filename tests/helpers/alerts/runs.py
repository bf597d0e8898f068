"""A stand-in for the run of a scheduled job."""

from datetime import timedelta
from types import SimpleNamespace
from typing import Any

from django.db import transaction


def make_run() -> Any:
    return SimpleNamespace(fenced=transaction.atomic, progress=lambda *_, **__: None, remaining=lambda: timedelta.max)
