"""The demo takes no variables of another site from the shell."""

import os

import pytest

from winecellar.demo.runner import isolation


def isolated(monkeypatch, **shell):
    monkeypatch.setattr(os, "environ", {"HOME": "/home/you", **shell})
    isolation.isolate("demo")
    return {name: value for name, value in os.environ.items() if name.startswith("OTEL_")}


def test_the_demo_sends_traces_if_asked_but_never_to_the_collector_of_another_site(monkeypatch):
    shell = {"OTEL_TRACES_EXPORTER": "otlp", "OTEL_EXPORTER_OTLP_ENDPOINT": "https://traces.shop.example"}
    assert isolated(monkeypatch, **shell) == {"OTEL_TRACES_EXPORTER": "otlp"}


@pytest.mark.parametrize("shell", [{}, {"OTEL_TRACES_EXPORTER": "console"}])
def test_the_demo_sends_no_traces_otherwise(monkeypatch, shell):
    assert isolated(monkeypatch, **shell) == {"OTEL_TRACES_EXPORTER": "none"}


def test_without_the_sdk_the_demo_starts_although_the_shell_asks_for_traces(monkeypatch):
    monkeypatch.setattr(isolation, "find_spec", lambda name: None)
    assert isolated(monkeypatch, OTEL_TRACES_EXPORTER="otlp") == {"OTEL_TRACES_EXPORTER": "none"}
