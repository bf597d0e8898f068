"""The path of a price stays short enough to read."""

import sys
import threading
from decimal import Decimal
from pathlib import Path

import pytest
from django.core import mail

from jobs.metrics.counters import worker_counters
from jobs.worker.worker import drain
from tests.cast import alert, wine
from tests.flows.test_price_to_mail import Shop

ROOT = Path(__file__).resolve().parents[2]
APPS = ("jobs", "pricing", "alerts", "winecellar")
FOLDERS = tuple(f"{ROOT / app}/" for app in APPS)
MAX_MODULES = 44
PRICE = "154.00"
# The records that carry a price to the email, in order.
CARRIERS = [
    "FeedRequest",
    "PriceObservation",
    "OfferState",
    "PriceChanged",
    "NewMessage",
    "Message",
    "OfferView",
    "Notification",
]
# An alert remembers the price of its last email, to decide about the next price.
ALERTS = {"Alert", "AlertSnapshot"}
PARSER_AND_WRITER = {"_EventFields", "DecisionWriter"}

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.fixture
def send_price(monkeypatch: pytest.MonkeyPatch):
    """Returns a function that traces a second price, since the first also loads templates and routes."""
    monkeypatch.setattr(worker_counters, "_clock_offset", 0.0)  # measures latencies, as a running worker does
    wine()
    alert("200.00")
    shop = Shop()
    shop.ask("189.00")
    drain()

    def send(trace, subscriptions=None) -> None:
        threading.setprofile(trace)
        sys.setprofile(trace)
        try:
            shop.ask(PRICE, minute=1)
            drain(subscriptions)
        finally:
            sys.setprofile(None)
            threading.setprofile(None)
        assert f"${PRICE}" in mail.outbox[-1].subject

    return send


def test_few_modules_run_between_the_post_and_the_email(send_price) -> None:
    files = set()

    def trace(frame, event, _) -> None:
        if event == "call":
            files.add(frame.f_code.co_filename)

    send_price(trace)
    modules = sorted(str(Path(file).relative_to(ROOT)) for file in files if file.startswith(FOLDERS))
    assert {"pricing/feeds/views.py", "jobs/email/transport.py"} <= set(modules)
    assert len(modules) <= MAX_MODULES, "\n".join(modules)


def test_few_record_types_carry_the_price_to_the_email(send_price) -> None:
    classes = set()

    def trace(frame, event, result) -> None:
        if event == "return" and frame.f_code.co_filename.startswith(FOLDERS):
            find_price([result, *frame.f_locals.values()], classes)

    send_price(trace, ["alert-matching", "notification-delivery"])
    assert classes - ALERTS - PARSER_AND_WRITER == set(CARRIERS)


def find_price(value, classes: set[str], depth: int = 6) -> bool:
    """Adds our classes that have the price in a field. Returns whether the value has it outside such a class."""
    kind = type(value)  # isinstance would evaluate Django's lazy objects
    if issubclass(kind, Decimal):
        return value == Decimal(PRICE)
    if issubclass(kind, str | bytes):
        return PRICE in repr(value)
    is_ours = kind.__module__.partition(".")[0] in APPS
    parts = []
    if issubclass(kind, dict):
        parts = list(value.values())
    elif issubclass(kind, list | tuple | set):
        parts = list(value)
    elif is_ours:
        slots = [getattr(value, name, None) for name in getattr(kind, "__slots__", ())]
        parts = [*getattr(value, "__dict__", {}).values(), *slots]
    found = depth > 0 and sum(find_price(part, classes, depth - 1) for part in parts) > 0
    if found and is_ours:
        classes.add(kind.__name__)
    return found and not is_ours
