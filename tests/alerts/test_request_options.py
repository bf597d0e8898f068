"""Each option of a request is stored, and outlasts changes that are about something else."""

from dataclasses import replace
from datetime import timedelta
from decimal import Decimal

import pytest

from alerts import services
from alerts.models import Alert
from alerts.services import AlertRequest
from tests.helpers import cast
from tests.helpers.cast import NOW

pytestmark = pytest.mark.django_db


def test_an_alert_keeps_every_option_when_it_gains_a_similar_wine():
    wanted = AlertRequest(
        target=Decimal("150.00"),
        currency="EUR",
        merchant=cast.merchant(),
        name="For the wedding",
        expires_at=NOW + timedelta(days=30),
        includes_untaxed=True,
        includes_cases=False,
        any_vintage=True,
        similar_wine_ids=[cast.wine("2").pk],
    )
    alert = services.create_alert(user=cast.person(), wine=cast.wine(), alert_request=wanted, now=NOW)
    assert AlertRequest.of(Alert.objects.get()) == wanted
    services.change_coverage(alert=alert, similar_wine_ids=[cast.wine("3").pk], now=NOW)
    assert AlertRequest.of(Alert.objects.get()) == replace(wanted, similar_wine_ids=["wn_2", "wn_3"])
