"""Moves Django's clock by CLOCK_AHEAD_SECONDS, in a process of any release. Put this folder on PYTHONPATH."""

import os
from datetime import UTC, datetime, timedelta

from django.utils import timezone

AHEAD = timedelta(seconds=float(os.environ["CLOCK_AHEAD_SECONDS"]))

timezone.now = lambda: datetime.now(UTC) + AHEAD
