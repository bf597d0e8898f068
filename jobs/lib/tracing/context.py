"""Reads W3C trace context from headers and attributes. Needs no SDK."""

from __future__ import annotations

import re
from collections.abc import Mapping

from jobs.messages import NO_TRACE, TRACEPARENT

TRACESTATE = "tracestate"  # the attribute with the rest of the trace context
TRACE_CONTEXT = (TRACEPARENT, TRACESTATE)
MAX_STATE_LENGTH = 512

_FORMAT = re.compile(r"(?!ff)[0-9a-f]{2}-(?!0{32})([0-9a-f]{32})-(?!0{16})([0-9a-f]{16})-([0-9a-f]{2})")
_STATE_FORMAT = re.compile(r"[\x20-\x7e]+")


def parse_context(traceparent: str | None, tracestate: str | None = None) -> Mapping[str, str]:
    """Returns the headers of a request as attributes, or nothing if they are not well-formed."""
    if not traceparent or not _FORMAT.fullmatch(traceparent):
        return NO_TRACE
    if tracestate and len(tracestate) <= MAX_STATE_LENGTH and _STATE_FORMAT.fullmatch(tracestate):
        return {TRACEPARENT: traceparent, TRACESTATE: tracestate}
    return {TRACEPARENT: traceparent}


def trace_id(attributes: Mapping[str, str]) -> str:
    """Returns the id of the trace that a message belongs to, or ""."""
    found = _FORMAT.fullmatch(attributes.get(TRACEPARENT, ""))
    return found[1] if found else ""


def log_fields(attributes: Mapping[str, str]) -> dict[str, str]:
    """Returns the fields for a log line about a message: its trace, if it has one."""
    found = trace_id(attributes)
    return {"trace_id": found} if found else {}
