import pytest
from django.core.cache import cache

from tests.helpers.cellars.household.cast import browser
from tests.helpers.schemas.published import every_event_is_of_its_schema  # noqa: F401


@pytest.fixture
def alice(db):
    yield browser("alice")
    cache.clear()  # of counted attempts
