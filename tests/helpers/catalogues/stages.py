"""Keeps the staging of an import within one test and one connection."""

from collections.abc import Iterator

import pytest

from pricing.catalogues.importing.prefetcher import Prefetcher
from pricing.catalogues.rows import staging
from pricing.models import CatalogueFile


@pytest.fixture(autouse=True)
def _leave_no_stage(request: pytest.FixtureRequest) -> Iterator[None]:
    """A stage is made by SQL, and a test that fails may leave one."""
    yield
    if "transactional_db" in request.fixturenames or request.node.get_closest_marker("django_db"):
        CatalogueFile.objects.all().delete()
        staging.drop_unused()


class OneAfterTheOther(Prefetcher):
    """What is done ahead, done at once and on the same connection: so that its statements are points too."""

    def begin(self, key, work):
        self._key, self._result = key, work()

    def take(self, key, work):
        return self._result if getattr(self, "_key", None) == key else work()

    def wait(self):
        pass
