from collections.abc import Iterator

import pytest
from django.core.cache import cache
from django.test import Client

from tests.helpers.cellars.household.cast import browser


@pytest.fixture
def alice(transactional_db: None) -> Iterator[Client]:
    yield browser("alice")
    cache.clear()  # of counted attempts
