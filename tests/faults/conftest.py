from datetime import timedelta

import pytest

from alerts.report import unfinished, waiting


@pytest.fixture(autouse=True)
def _long_waits(monkeypatch: pytest.MonkeyPatch) -> None:
    """Lets no report's wait end during a sweep, or a slow machine would change the number of points."""
    day = timedelta(days=1)
    monkeypatch.setattr(waiting, "LONGEST_WAIT", day)
    monkeypatch.setattr(unfinished, "STUCK_AFTER", day)
    monkeypatch.setattr(waiting, "PAUSE", day)
