"""A merchant's site and the file hosts on localhost, and an operator who may add merchants."""

import pytest

from tests.helpers.catalogues.stages import _leave_no_stage  # noqa: F401
from tests.helpers.catalogues.uploading import sign_in
from tests.helpers.sources.file_hosts import file_hosts

__all__ = ["file_hosts"]


@pytest.fixture
def operator(client):
    return sign_in(client, "add_pricesource", "change_pricesource", "change_merchant")
