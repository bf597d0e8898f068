"""Events that can never be read leave the queues of the site in batches."""

import pytest
from django.db import transaction
from structlog.testing import capture_logs

from jobs.messages import NewMessage
from jobs.models import DeadLetter, Delivery
from jobs.outbox import publish
from jobs.subscriptions import External
from jobs.testing import run_pending
from winecellar.routes import ROUTES

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.publishes_malformed_events]
TYPES = sorted({type_ for route in ROUTES if not isinstance(route.handler, External) for type_ in route.message_types})


@pytest.mark.slow
def test_no_subscription_halves_its_batches_for_messages_without_their_fields():
    with transaction.atomic():
        publish([NewMessage(type_, "wn_4417", {}) for type_ in TYPES for _ in range(2)])
    with capture_logs() as lines:
        run_pending(raise_errors=False)
    refusing = {line["subscription"] for line in lines if line["event"] == "batch.dead_lettered"}
    assert refusing >= {"price-history", "alert-matching", "analytics-rollup"}
    halving = {line["subscription"] for line in lines if line["event"] == "batch.halved"}
    assert halving == set(), "Give the Route a `check` that raises PermanentError for what its handler refuses."
    assert set(DeadLetter.objects.values_list("cause", flat=True)) == {"permanent"}
    assert not Delivery.objects.exists()
