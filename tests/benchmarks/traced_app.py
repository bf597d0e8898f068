"""Removes the tracing code from the product at its start, if TRACED says so."""

import os

from django.apps import AppConfig

from tests.model.planting import Plant, edit_source


class Patch:
    """The part of pytest's monkeypatch that the edits need."""

    setattr = staticmethod(setattr)


class Traced(AppConfig):
    name = "tests.benchmarks.traced_app"
    path = "."

    def ready(self) -> None:
        if os.environ["TRACED"] != "absent":
            return
        for edit in edits():
            edit(Patch())  # type: ignore[arg-type]


def edits() -> list[Plant]:
    """Returns the edits that remove tracing. Fails if the product's code has changed."""
    from jobs import outbox
    from jobs.worker.batch_executor import BatchExecutor

    return [
        edit_source(BatchExecutor, "_handle", "tracing.process(self.route.name, messages),", ""),
        edit_source(outbox, "write_messages", "with tracing.send(messages) as trace:", "for trace in [{}]:"),
    ]
