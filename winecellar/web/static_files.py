"""Names the collected static files, and the original ones for what `collectstatic` has not collected yet."""

from __future__ import annotations

import structlog
from django.contrib.staticfiles import finders
from whitenoise.storage import CompressedManifestStaticFilesStorage  # type: ignore[import-untyped]

log = structlog.get_logger(__name__)


class CollectedFilesStorage(CompressedManifestStaticFilesStorage):
    """Falls back to the original file, so that the page does not fail. Browsers cache it for only a minute."""

    has_warned = False

    def stored_name(self, name: str) -> str:
        try:
            stored: str = super().stored_name(name)
        except ValueError:
            if not finders.find(name):
                raise
            if not self.has_warned:
                self.has_warned = True
                log.warning("static_files.not_collected", file=name, remedy="Run manage.py collectstatic and restart.")
            return name
        return stored
