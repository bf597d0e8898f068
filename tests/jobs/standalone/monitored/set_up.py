"""The set-ups of the project. A test names those that it wants in the environment, by their place."""

import errno
import logging
import os
import sys

from .wire import record_requests


def at(place: str) -> None:
    for name in os.environ.get(place, "").split():
        globals()[name]()


def sentry(**options) -> None:
    import sentry_sdk

    record_requests()
    sentry_sdk.init(dsn="http://key@sentry.invalid/1", traces_sample_rate=1.0, **options)
    sentry_sdk.capture_message("started")  # so that its threads and its connection are there before any fork
    sentry_sdk.flush(60)


def sentry_with_log_events() -> None:
    from sentry_sdk.integrations.logging import LoggingIntegration

    sentry(integrations=[LoggingIntegration(event_level=logging.ERROR)])


def sentry_without_logging() -> None:
    from sentry_sdk.integrations.logging import LoggingIntegration

    sentry(disabled_integrations=[LoggingIntegration()])


def opentelemetry() -> None:
    from opentelemetry import logs, metrics, trace
    from opentelemetry.exporter.otlp.proto.http._log_exporter import OTLPLogExporter
    from opentelemetry.exporter.otlp.proto.http.metric_exporter import OTLPMetricExporter
    from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
    from opentelemetry.sdk.logs import LoggerProvider
    from opentelemetry.sdk.logs.export import BatchLogRecordProcessor
    from opentelemetry.sdk.metrics import MeterProvider
    from opentelemetry.sdk.metrics.export import PeriodicExportingMetricReader
    from opentelemetry.sdk.trace import TracerProvider
    from opentelemetry.sdk.trace.export import BatchSpanProcessor

    record_requests()
    address = "http://collector.invalid/v1"
    tracers, loggers = TracerProvider(), LoggerProvider()
    tracers.add_span_processor(BatchSpanProcessor(OTLPSpanExporter(f"{address}/traces")))
    loggers.add_log_record_processor(BatchLogRecordProcessor(OTLPLogExporter(f"{address}/logs")))
    meters = MeterProvider([PeriodicExportingMetricReader(OTLPMetricExporter(f"{address}/metrics"))])
    trace.set_tracer_provider(tracers)
    logs.set_logger_provider(loggers)
    metrics.set_meter_provider(meters)
    emit("started")
    for provider in (tracers, loggers, meters):
        provider.force_flush()


def emit(name: str) -> None:
    """Makes a span, a metric and a log line."""
    from opentelemetry import logs, metrics, trace

    with trace.get_tracer("shop").start_as_current_span(name):
        metrics.get_meter("shop").create_counter(name).add(1)
        logs.get_logger("shop").emit(body=name)


def read_only() -> None:
    """Refuses to create or write any file, since mounting a file system needs special rights."""

    def refuse(event: str, arguments: tuple) -> None:
        opens_path = event == "open" and not isinstance(arguments[0], int)
        if event == "os.mkdir" or (opens_path and arguments[2] & (os.O_WRONLY | os.O_RDWR)):
            raise OSError(errno.EROFS, "Read-only file system")

    sys.addaudithook(refuse)
