import pytest

from pricing.following.pasted import checks
from pricing.following.product_pages.reader import extract_product
from tests.pricing.following.sources.conftest import _leave_no_stage, every_event_is_of_its_schema, open_shop, site  # noqa: F401


@pytest.fixture(autouse=True)
def _read_in_this_process(monkeypatch):
    """A child process for each reading would double the time. test_reading.py covers it."""
    monkeypatch.setattr(checks, "read_product", extract_product)
