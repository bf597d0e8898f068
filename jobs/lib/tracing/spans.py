"""Makes the spans of requests, messages and runs, and passes their context on to messages and logs."""

from __future__ import annotations

import contextvars
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from contextvars import ContextVar
from typing import Any

from opentelemetry import trace
from opentelemetry.context import Context, attach
from opentelemetry.trace import Link, SpanKind, StatusCode
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

from jobs.conf import settings
from jobs.lib.contexts import new_context
from jobs.lib.tracing.context import TRACE_CONTEXT, TRACESTATE, parse_context, trace_id
from jobs.lib.tracing.sdk import make_provider
from jobs.messages import NO_TRACE, TRACEPARENT, Message, NewMessage, is_task

ROOT = Context()  # the context of a span without a parent
SYSTEM = "jobs"  # the name of our messaging system in the semantic conventions
MAX_LINKS = 128  # of one span, which is the SDK's default limit
ID, COUNT = "messaging.message.id", "messaging.batch.message_count"
TASK = "task.name"

_propagator = TraceContextTextMapPropagator()
_tracer: trace.Tracer | None = None  # None without an SDK: no spans are made
# The trace context of the current request's sender. Without an SDK, our messages carry it.
_sender: ContextVar[Mapping[str, str]] = ContextVar("sender", default=NO_TRACE)


def set_up() -> None:
    """Sets up the SDK that settings.TRACES_EXPORTER names, unless the process has one. Called when Django is ready.

    Raises ImproperlyConfigured.
    """
    provider = trace.get_tracer_provider()
    if isinstance(provider, trace.ProxyTracerProvider) and settings.TRACES_EXPORTER != "none":
        provider = make_provider(settings.TRACES_EXPORTER)
        trace.set_tracer_provider(provider)
    use(provider)


def notice_provider() -> None:
    """Uses a provider that the project has set after `set_up`, as in the `ready()` of a later app."""
    if _tracer is None:
        use(trace.get_tracer_provider())


def use(provider: trace.TracerProvider | None) -> None:
    """Makes spans with this provider, or no spans if it is None or would drop them."""
    global _tracer  # noqa: PLW0603  (one flag per process, so that tracing costs nothing while it is off)
    is_off = provider is None or isinstance(provider, trace.ProxyTracerProvider | trace.NoOpTracerProvider)
    _tracer = None if is_off or provider is None else provider.get_tracer("jobs")


def _to_attributes(span: trace.Span) -> dict[str, str]:
    attributes: dict[str, str] = {}
    _propagator.inject(attributes, trace.set_span_in_context(span, ROOT))
    return attributes


def inherited(attributes: Mapping[str, str]) -> Mapping[str, str]:
    """Returns the attributes for follow-up messages. If spans are made, these get the handler's trace context."""
    if _tracer is None:
        return attributes
    return {name: value for name, value in attributes.items() if name not in TRACE_CONTEXT}


def with_trace(attributes: Mapping[str, str]) -> dict[str, str]:
    """Returns attributes with the current trace context, for a message that is stored and may be published later."""
    if TRACEPARENT in attributes:
        return dict(attributes)
    if _tracer is None:
        return {**_sender.get(), **attributes}
    return {**_to_attributes(trace.get_current_span()), **attributes}


def send(messages: Sequence[NewMessage]) -> AbstractContextManager[Mapping[str, str]]:
    """Wraps publishing in a span, and yields the trace context for messages that have none."""
    return nullcontext(_sender.get()) if _tracer is None else _send(_tracer, messages)


@contextmanager
def _send(tracer: trace.Tracer, messages: Sequence[NewMessage]) -> Iterator[Mapping[str, str]]:
    # A message that already has a trace context keeps it. The span that sends it links to it.
    with_context = [(message.event_id, message.attributes) for message in messages if TRACEPARENT in message.attributes]
    destination = _destination(message.type for message in messages)
    attributes = _span_attributes("send", "send", destination, [message.event_id for message in messages])
    if task := _task_of(messages):
        attributes[TASK] = task
    with tracer.start_as_current_span(
        f"send {task or destination}".strip(),
        kind=SpanKind.PRODUCER,
        attributes=attributes,
        links=_links(with_context),
        record_exception=False,
    ) as span:
        yield _to_attributes(span)


def _destination(types: Iterable[str]) -> str:
    """Returns the type if all messages have the same one, else ""."""
    all_types = set(types)
    return all_types.pop() if len(all_types) == 1 else ""


def _task_of(messages: Sequence[Message | NewMessage]) -> str:
    """Returns the task's name if all messages call the same one, else ""."""
    if not all(is_task(message.type) for message in messages):  # before any body is parsed
        return ""
    names = {message.task for message in messages}
    return names.pop() if len(names) == 1 else ""


def _span_attributes(operation: str, kind: str, destination: str, event_ids: Sequence[str]) -> dict[str, Any]:
    """Returns a span's attributes according to the semantic conventions for messaging."""
    attributes: dict[str, Any] = {
        "messaging.system": SYSTEM,
        "messaging.operation.name": operation,
        "messaging.operation.type": kind,
    }
    if destination:
        attributes["messaging.destination.name"] = destination
    if len(event_ids) == 1:
        attributes[ID] = event_ids[0]
    else:
        attributes[COUNT] = len(event_ids)
    return attributes


def _links(published: Sequence[tuple[str, Mapping[str, str]]]) -> list[Link]:
    """Returns a link to each span that published some of these messages, with the message's id or their number."""
    by_span: dict[tuple[str, str], list[str]] = {}
    for event_id, attributes in published:
        key = (attributes.get(TRACEPARENT, ""), attributes.get(TRACESTATE, ""))
        if key[0] and (key in by_span or len(by_span) < MAX_LINKS):
            by_span.setdefault(key, []).append(event_id)
    links = []
    for (parent, state), event_ids in by_span.items():
        publisher = _propagator.extract({TRACEPARENT: parent, TRACESTATE: state}, ROOT)
        context = trace.get_current_span(publisher).get_span_context()
        if context.is_valid:
            one = len(event_ids) == 1
            name, value = (ID, event_ids[0]) if one else (COUNT, len(event_ids))
            links.append(Link(context, {name: value}))
    return links


NO_SPAN: AbstractContextManager[None] = nullcontext()


def process(subscription: str, messages: Sequence[Message]) -> AbstractContextManager[None]:
    """Wraps the handling of a batch in a span."""
    return NO_SPAN if _tracer is None else _consume(_tracer, "process", subscription, messages)


def process_in_batch(message: Message) -> AbstractContextManager[None]:
    """Wraps the call of an atomic task in a span, below that of its batch."""
    if _tracer is None:
        return NO_SPAN
    task = _task_of([message])
    return _span(_tracer, f"process {task}", SpanKind.INTERNAL, None, {TASK: task, ID: message.event_id})


def settle(subscription: str, messages: Sequence[Message]) -> AbstractContextManager[None]:
    """Wraps recording the results of external side effects in a span."""
    return NO_SPAN if _tracer is None else _consume(_tracer, "settle", subscription, messages)


def context_with_current_span() -> contextvars.Context:
    """Returns a fresh context for Python's context variables, in which only the current span is set."""
    fresh = new_context()
    if _tracer is not None:
        fresh.run(attach, trace.set_span_in_context(trace.get_current_span(), ROOT))
    return fresh


def wrap_perform(subscription: str, message: Message, perform: Callable[[Any], Any]) -> Callable[[Any], Any]:
    """Returns `perform`, wrapped in a span. It runs in a thread that has no current span."""
    tracer = _tracer
    if tracer is None:
        return perform

    def traced(task: Any) -> Any:
        with _consume(tracer, "process", subscription, [message], _task_of([message])):
            return perform(task)

    return traced


@contextmanager
def _consume(
    tracer: trace.Tracer, operation: str, subscription: str, messages: Sequence[Message], task: str = ""
) -> Iterator[None]:
    attributes = _span_attributes(
        operation,
        operation,
        _destination(message.type for message in messages),
        [message.event_id for message in messages],
    )
    if task:
        attributes[TASK] = task
    with (
        tracer.start_as_current_span(
            f"{operation} {task or subscription}",
            context=ROOT,
            kind=SpanKind.CONSUMER,
            attributes={**attributes, "messaging.destination.subscription.name": subscription},
            links=_links(_attributes(messages)),
            record_exception=False,
            set_status_on_exception=False,
        ) as span,
        _record_errors(span),
    ):
        yield


def _attributes(messages: Sequence[Message]) -> list[tuple[str, Mapping[str, str]]]:
    """Returns each message's event id and attributes. Parses a text that several messages share once."""
    read: dict[str | None, Mapping[str, str]] = {}
    found = []
    for message in messages:
        text = message.attributes_text
        if text not in read:
            read[text] = message.attributes
        found.append((message.event_id, read[text]))
    return found


@contextmanager
def _record_errors(span: trace.Span) -> Iterator[None]:
    """Records an error by its class only, because its text may contain personal data."""
    try:
        yield
    except BaseException as error:
        span.set_status(StatusCode.ERROR, type(error).__name__)
        span.set_attribute("error.type", type(error).__qualname__)
        raise


def client_span(name: str, **attributes: str) -> AbstractContextManager[None]:
    """Wraps an exchange with another service, such as sending an email, in a span."""
    return NO_SPAN if _tracer is None else _span(_tracer, name, SpanKind.CLIENT, None, attributes)


def scheduled(job: str, slot: str, attempt: int) -> AbstractContextManager[None]:
    """Wraps one attempt at a slot of a scheduled job in a root span."""
    if _tracer is None:
        return NO_SPAN
    return _span(_tracer, f"run {job}", SpanKind.INTERNAL, ROOT, {"job.slot": slot, "job.attempt": attempt})


@contextmanager
def _span(
    tracer: trace.Tracer, name: str, kind: SpanKind, context: Context | None, attributes: Mapping[str, Any]
) -> Iterator[None]:
    with (
        tracer.start_as_current_span(
            name,
            context=context,
            kind=kind,
            attributes=attributes,
            record_exception=False,
            set_status_on_exception=False,
        ) as span,
        _record_errors(span),
    ):
        yield


class RequestSpan:
    """Lets the middleware complete a request's span."""

    def __init__(self, span: trace.Span | None = None) -> None:
        self._span = span

    def record_response(self, method: str, route: str | None, status: int) -> None:
        """Records the response. `route` is the URL's pattern, as its parts may be secret, or None."""
        if self._span is None:
            return
        self._span.set_attribute("http.response.status_code", status)
        if route is not None:
            self._span.set_attribute("http.route", route)
            self._span.update_name(f"{method} {route}")
        if status >= 500:
            self._span.set_status(StatusCode.ERROR)
            self._span.set_attribute("error.type", str(status))


_UNTRACED = RequestSpan()


def request(method: str, traceparent: str | None, tracestate: str | None) -> AbstractContextManager[RequestSpan]:
    """Wraps a request in a child span of its sender's. Without an SDK, it keeps the sender's context for messages."""
    if _tracer is None and not traceparent:
        return nullcontext(_UNTRACED)
    return _request(_tracer, method, parse_context(traceparent, tracestate))


@contextmanager
def _request(tracer: trace.Tracer | None, method: str, sender: Mapping[str, str]) -> Iterator[RequestSpan]:
    if tracer is None:
        token = _sender.set(sender)
        try:
            yield _UNTRACED
        finally:
            _sender.reset(token)
        return
    context = _propagator.extract(sender, ROOT)
    attributes = {"http.request.method": method}
    with tracer.start_as_current_span(
        method, context=context, kind=SpanKind.SERVER, attributes=attributes, record_exception=False
    ) as span:
        yield RequestSpan(span)


def add_ids(logger: Any, method: str, line: dict[str, Any]) -> dict[str, Any]:
    """Adds the current trace and span to a log line. A processor for structlog."""
    if _tracer is None:
        if sender := _sender.get():
            line["trace_id"] = trace_id(sender)
        return line
    context = trace.get_current_span().get_span_context()
    if context.is_valid:
        line["trace_id"], line["span_id"] = f"{context.trace_id:032x}", f"{context.span_id:016x}"
    return line
