"""Defines one subscription for the messages of the chaos tests' publishers. It writes a row for each effect."""

from jobs.subscriptions import Route
from tests.helpers.jobs.routes import record_effects

ROUTES = [Route("strict", ("chaos.counted",), record_effects, ordered=True, partitions=4, batch=100)]
