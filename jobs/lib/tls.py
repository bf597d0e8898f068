"""Decides which certificates we trust when we connect to other servers."""

from __future__ import annotations

import ssl

import certifi


def trusting_context() -> ssl.SSLContext:
    """Returns a context that trusts the system's authorities and Mozilla's, since a Python may know none of its own.

    The Python from python.org for macOS knows none.
    """
    context = ssl.create_default_context()
    context.load_verify_locations(certifi.where())
    return context
