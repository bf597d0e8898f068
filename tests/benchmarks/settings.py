"""Winecellar's settings with the benchmarks' routes. Nothing that affects speed is changed."""

from winecellar.settings import *  # noqa: F403

# isort: split
from tests.helpers.jobs.no_tasks import TASKS  # noqa: F401

QUEUE_ROUTES = "tests.benchmarks.routes"
