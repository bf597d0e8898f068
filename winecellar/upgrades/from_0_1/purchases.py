"""Cancels the sales that 0.1.0 has completed, although their cancellation was recorded."""

from django.db.models import Q

from jobs.lib import database
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run
from winecellar.purchases.models import AWAITS_SHIPPING
from winecellar.purchases.scheduled_jobs import apply_due
from winecellar.purchases.state_machine import Event

STILL_SOLD = AWAITS_SHIPPING & Q(canceled_at__isnull=False)


def cancel_sales(run: Run) -> None:
    Chunks(run).repeat(lambda: apply_due(Event.COMPENSATE, STILL_SOLD, now=database.now()), of="sales cancelled")
