"""A merchant's site and the file hosts, on localhost."""

from tests.helpers.sources.file_hosts import file_hosts

__all__ = ["file_hosts"]
