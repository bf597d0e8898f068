"""Settings for workers that lose their primary: short leases, and the subscription of routes.py."""

from tests.helpers.jobs.process_settings import *  # noqa: F403

QUEUE_ROUTES = "tests.failover.routes"
