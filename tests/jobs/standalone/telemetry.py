"""Reads what a project has exported to Sentry and OpenTelemetry, as monitored/wire.py has recorded it."""

import gzip
import json
from collections import defaultdict
from pathlib import Path

from opentelemetry.proto.collector.logs.v1.logs_service_pb2 import ExportLogsServiceRequest
from opentelemetry.proto.collector.metrics.v1.metrics_service_pb2 import ExportMetricsServiceRequest
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
from sentry_sdk.envelope import Envelope


class Telemetry:
    def __init__(self, folder: Path) -> None:
        self.bodies: dict[str, list[bytes]] = defaultdict(list)  # by the last part of the path
        self.connections: set[tuple[str, str]] = set()  # the process that opened each, and the one that used it
        for file in sorted(folder.glob("*.http")):
            _, opener, sender = file.stem.split("-")
            self.connections.add((opener, sender))
            head, _, body = file.read_bytes().partition(b"\r\n\r\n")
            kind = Path(head.split()[1].decode()).name
            self.bodies[kind].append(gzip.decompress(body) if b"Content-Encoding: gzip" in head else body)

    def sentry(self, kind: str) -> list[dict]:
        items = [item for body in self.bodies["envelope"] for item in Envelope.deserialize(body)]
        return [json.loads(item.get_bytes()) for item in items if item.type == kind]

    def sentry_spans(self) -> list[str]:
        streamed = [span["name"] for batch in self.sentry("span") for span in batch["items"]]
        return streamed + [each["transaction"] for each in self.sentry("transaction")]

    def spans(self) -> list:
        resources = ExportTraceServiceRequest.FromString(b"".join(self.bodies["traces"])).resource_spans
        return [span for each in resources for scope in each.scope_spans for span in scope.spans]

    def metrics(self) -> list[str]:
        resources = ExportMetricsServiceRequest.FromString(b"".join(self.bodies["metrics"])).resource_metrics
        return [metric.name for each in resources for scope in each.scope_metrics for metric in scope.metrics]

    def logs(self) -> list[str]:
        resources = ExportLogsServiceRequest.FromString(b"".join(self.bodies["logs"])).resource_logs
        return [line.body.string_value for each in resources for scope in each.scope_logs for line in scope.log_records]
