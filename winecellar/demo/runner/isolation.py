"""Keeps a demo away from the database, providers and files of any other site. Imports nothing slow."""

from __future__ import annotations

import os
from importlib.util import find_spec

from winecellar import embedded_postgres
from winecellar.config import shell


def isolate(cluster_name: str) -> None:
    """Replaces the shell's variables with those of a demo. Call it before Django reads its settings."""
    sends_traces = _wants_traces()
    shell.keep_only()
    os.environ.update(
        DJANGO_SETTINGS_MODULE="winecellar.settings",
        NIGHTLY_BACKUP="false",
        OTEL_TRACES_EXPORTER="otlp" if sends_traces else "none",
        WINECELLAR_DIR=str(embedded_postgres.data_folder()),  # absolute, since the site runs in another folder
        WINECELLAR_PG_NAME=cluster_name,
    )


def _wants_traces() -> bool:
    """Returns whether traces are asked for and can be sent. They only ever go to a collector on this computer."""
    return os.environ.get("OTEL_TRACES_EXPORTER") == "otlp" and find_spec("opentelemetry.sdk") is not None
