"""Starts the mock payment provider."""

from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any

import pytest

from tests.helpers.purchases.bank import SteeredBank
from winecellar.config import payments_url
from winecellar.demo.stubs.payments_api import PaymentServer

SECRET = "whsec_of_the_tests"


@pytest.fixture
def provider(settings: Any, monkeypatch: pytest.MonkeyPatch) -> Iterator[PaymentServer]:
    # Retries wait for the longest backoff, so that none is due again within one `work()`.
    monkeypatch.setattr("jobs.worker.failures.random", SimpleNamespace(uniform=lambda low, high: high))
    server = PaymentServer(bank=SteeredBank()).start()
    settings.PAYMENTS = payments_url.read(server.url)
    settings.PAYMENTS_WEBHOOK_SECRET = SECRET
    yield server
    server.shutdown()
    server.server_close()
