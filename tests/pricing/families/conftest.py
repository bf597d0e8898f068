"""Checks every published event against its schema."""

import pytest
from django.core import mail

from tests.helpers.schemas.published import every_event_is_of_its_schema  # noqa: F401


@pytest.fixture(autouse=True)
def _empty_site(transactional_db):
    mail.outbox = []
