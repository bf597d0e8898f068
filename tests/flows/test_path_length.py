"""The path of a price stays short enough to read."""

import sys
import threading
from pathlib import Path

import pytest
from django.core import mail

from jobs.metrics.counters import worker_counters
from jobs.worker.worker import drain
from tests.cast import alert, wine
from tests.flows.test_price_to_mail import Shop

ROOT = Path(__file__).resolve().parents[2]
APPS = tuple(f"{ROOT / app}/" for app in ("jobs", "pricing", "alerts", "winecellar"))
MAX_MODULES = 44


@pytest.mark.django_db(transaction=True)
def test_few_modules_run_between_the_post_and_the_email(monkeypatch: pytest.MonkeyPatch) -> None:
    """Traces all subscriptions of a second price, since the first also loads middleware, templates and routes."""
    monkeypatch.setattr(worker_counters, "_clock_offset", 0.0)  # measures latencies, as a running worker does
    wine()
    alert("200.00")
    shop = Shop()
    shop.ask("189.00")
    drain()
    files = set()

    def trace(frame, event, _) -> None:
        if event == "call":
            files.add(frame.f_code.co_filename)

    threading.setprofile(trace)
    sys.setprofile(trace)
    try:
        shop.ask("154.00", minute=1)
        drain()
    finally:
        sys.setprofile(None)
        threading.setprofile(None)
    modules = sorted(str(Path(file).relative_to(ROOT)) for file in files if file.startswith(APPS))
    assert "$154.00" in mail.outbox[-1].subject
    assert {"pricing/feeds/views.py", "jobs/email/transport.py"} <= set(modules)
    assert len(modules) <= MAX_MODULES, "\n".join(modules)
