from datetime import timedelta

import pytest

from alerts.report import waiting
from tests.alerts.conftest import _no_cooldown, _no_retry_by_itself  # noqa: F401
from tests.helpers.schemas.published import every_event_is_of_its_schema  # noqa: F401
from tests.pricing.catalogues.conftest import _leave_no_stage  # noqa: F401


@pytest.fixture(autouse=True)
def _no_pause_between_emails(monkeypatch):
    """The test of the pause sets its own."""
    monkeypatch.setattr(waiting, "PAUSE", timedelta(0))
