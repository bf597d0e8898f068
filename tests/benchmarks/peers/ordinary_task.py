"""An ordinary task: it reads a row through the ORM, and then waits as if for another service."""

import time

import shape
from django.db.migrations.recorder import MigrationRecorder
from django.tasks import task


@task
def read_and_wait(number: int, seconds: float) -> int:
    shape.seen(number)
    MigrationRecorder.Migration.objects.filter(pk=1).first()
    time.sleep(seconds)
    return number
