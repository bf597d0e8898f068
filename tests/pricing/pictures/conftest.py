"""A shop that may be fetched from, without pauses."""

from collections.abc import Iterator
from datetime import timedelta
from typing import Any

import pytest

from tests.helpers.pictures.shop import Shop, open_shop
from tests.helpers.schemas.published import every_event_is_of_its_schema  # noqa: F401


@pytest.fixture
def shop(settings: Any) -> Iterator[Shop]:
    with open_shop() as there:
        settings.ALLOWED_PRIVATE_SERVERS = [there.host]
        settings.FETCH_PAUSE = timedelta(0)
        yield there
