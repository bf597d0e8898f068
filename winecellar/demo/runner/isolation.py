"""Keeps a demo away from the database, providers and files of any other site. Imports nothing slow."""

from __future__ import annotations

import os

from winecellar import embedded_postgres
from winecellar.config import shell


def isolate(cluster_name: str) -> None:
    """Replaces the shell's variables with those of a demo. Call it before Django reads its settings."""
    shell.keep_only()
    os.environ.update(
        DJANGO_SETTINGS_MODULE="winecellar.settings",
        NIGHTLY_BACKUP="false",
        WINECELLAR_DIR=str(embedded_postgres.data_folder()),  # absolute, since the site runs in another folder
        WINECELLAR_PG_NAME=cluster_name,
    )
