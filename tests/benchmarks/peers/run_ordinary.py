"""Runs ordinary tasks on Django 6, with the backend in BENCH_BACKEND and one worker that runs BENCH_SLOTS at once."""

# ruff: noqa: E402 (Django is set up before its models are imported)

import json
import os

os.environ["DJANGO_SETTINGS_MODULE"] = "django_peers_settings"
os.environ["DJANGO_ALLOW_ASYNC_UNSAFE"] = "1"  # the driver runs in asyncio's loop, where nothing else runs

import django
from django.conf import settings

BACKEND, SLOTS = os.environ["BENCH_BACKEND"], int(os.environ.get("BENCH_SLOTS", "1"))
OPTIONS = {
    "jobs": {"PROCESSES": SLOTS, **json.loads(os.environ.get("BENCH_OUR_OPTIONS", "{}"))},
    "ox": {},
    "dj-queue": {"workers": [{"queues": "*", "threads": SLOTS}]},
}
COMMANDS = {
    "jobs": ["run_worker"],
    "ox": ["ox_worker", f"--concurrency={SLOTS}", "--interval=0.1"],
    "dj-queue": ["dj_queue"],
}
settings.TASKS["default"]["OPTIONS"] = OPTIONS[BACKEND]
del settings.DATABASES["default"]["OPTIONS"]  # leaves Django's defaults
django.setup()
import shape
from django.core.management import call_command
from django.db import connection, transaction
from ordinary_task import read_and_wait


class OrdinaryTasks:
    def setup(self) -> None:
        call_command("migrate", verbosity=0)

    def connect(self) -> None:
        connection.ensure_connection()

    def add_many(self, numbers: range) -> None:
        lengths = json.loads(os.environ["BENCH_LENGTHS"])
        with transaction.atomic():
            for number in numbers:
                read_and_wait.enqueue(number, lengths[number])

    def work(self) -> None:
        call_command(*COMMANDS[BACKEND], verbosity=0)


shape.main(OrdinaryTasks())
