"""Passes W3C trace context on in the attributes of messages, and makes spans if an OpenTelemetry SDK is set up.

Guarantee: the trace context of a request reaches its messages also without an SDK. A message keeps the trace context
with which it was published. A consumer's span is a root, linked to the spans that published its messages.
"""

from jobs.lib.tracing.context import TRACE_CONTEXT, log_fields, parse_context, trace_id
from jobs.lib.tracing.spans import (
    add_ids,
    client_span,
    context_with_current_span,
    inherited,
    notice_provider,
    process,
    process_in_batch,
    request,
    scheduled,
    send,
    set_up,
    settle,
    with_trace,
    wrap_perform,
)

__all__ = [
    "TRACE_CONTEXT",
    "add_ids",
    "client_span",
    "context_with_current_span",
    "inherited",
    "log_fields",
    "notice_provider",
    "parse_context",
    "process",
    "process_in_batch",
    "request",
    "scheduled",
    "send",
    "set_up",
    "settle",
    "trace_id",
    "with_trace",
    "wrap_perform",
]
