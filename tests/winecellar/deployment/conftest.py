"""Fixtures for the tests of deployments."""

from tests.helpers.processes.running import processes
from tests.helpers.sources.servers import open_shop

__all__ = ["open_shop", "processes"]
