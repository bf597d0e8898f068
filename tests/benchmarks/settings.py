"""Winecellar's settings with the benchmarks' routes. Nothing that affects speed is changed."""

from winecellar.settings import *  # noqa: F403

QUEUE_ROUTES = "tests.benchmarks.routes"
