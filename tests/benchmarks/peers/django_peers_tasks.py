"""The task for the backends of Django's Tasks API. It is empty, or with BENCH_QUERY reads a row through the ORM."""

import os

import shape
from django.db.migrations.recorder import MigrationRecorder
from django_tasks import task

HAS_QUERY = "BENCH_QUERY" in os.environ


@task()
def noop(number: int) -> int:
    shape.seen(number)
    if HAS_QUERY:
        MigrationRecorder.Migration.objects.filter(pk=1).first()
    return number
