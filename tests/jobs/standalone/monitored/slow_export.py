"""Forks while the exporter of metrics waits for its collector."""

import os
import threading

from opentelemetry import metrics
from opentelemetry.sdk.metrics import MeterProvider
from opentelemetry.sdk.metrics.export import ConsoleMetricExporter, PeriodicExportingMetricReader

from jobs.processes.subprocesses import Subprocess

parent, waiting, answered = os.getpid(), threading.Event(), threading.Event()


def export(_: object) -> str:
    if os.getpid() != parent:
        return "exported by the fork\n"
    waiting.set()
    answered.wait()
    return ""


reader = PeriodicExportingMetricReader(ConsoleMetricExporter(formatter=export))
metrics.set_meter_provider(MeterProvider([reader]))
metrics.get_meter("shop").create_counter("orders").add(1)
threading.Thread(target=reader.collect).start()
waiting.wait()
try:
    Subprocess("fork", lambda: 0).wait()
finally:
    answered.set()
