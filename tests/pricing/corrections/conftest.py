"""Two wines, and a check of every published event against its schema."""

import pytest
from django.core import mail

from tests.helpers import cast
from tests.helpers.schemas.published import every_event_is_of_its_schema  # noqa: F401


@pytest.fixture(autouse=True)
def _wines(transactional_db: None) -> None:
    cast.wine("a")
    cast.wine("b", name="Montrose")
    mail.outbox = []
