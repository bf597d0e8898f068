"""Keeps `runserver` waiting for the next change after a mistake in the code.

Django's file watcher loads the template engine to find its folders, and exits if that fails. Our built-in filters
import models, so it fails whenever an app has not loaded. Django has no public way to handle that error.
"""

from contextlib import suppress
from typing import Any

from django.template.autoreload import watch_for_template_changes
from django.utils.autoreload import BaseReloader, autoreload_started


def keep_watching_after_mistakes() -> None:
    """Replaces the receiver that makes the file watcher load the template engine."""
    autoreload_started.disconnect(dispatch_uid="template_loaders_watch_changes")
    autoreload_started.connect(_watch_templates)


def _watch_templates(sender: BaseReloader, **_: Any) -> None:
    with suppress(Exception):  # the server's thread prints the mistake, and correcting it starts a new watcher
        watch_for_template_changes(sender)
