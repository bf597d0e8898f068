"""The backfill `further-purchases` takes a large cellar in several transactions."""

from contextlib import contextmanager

import pytest
from django.db import connection
from django.test.utils import CaptureQueriesContext

from jobs.scheduler.job import Run
from jobs.testing import run_job
from tests.helpers.cellars.cast import cellar
from winecellar.cellars.models import Bottle
from winecellar.upgrades.from_0_5 import further_purchases


@pytest.mark.django_db
@pytest.mark.parametrize("gaps", [2, 21])
def test_a_transaction_does_no_more_for_a_cellar_with_more_gaps(monkeypatch, gaps):
    statements = []
    fenced = Run.fenced

    @contextmanager
    def counting(run):
        with fenced(run), CaptureQueriesContext(connection) as queries:
            yield
        statements.append(len(queries))

    monkeypatch.setattr(Run, "fenced", counting)
    monkeypatch.setattr(further_purchases, "GAPS_PER_TRANSACTION", 2)
    montrose = {"cellar": cellar(), "name": "Château Montrose", "vintage": 2016, "quantity": 1}
    Bottle.objects.create(**montrose, drink_until=2040)
    Bottle.objects.bulk_create(Bottle(**montrose) for _ in range(gaps))

    run_job("further-purchases")
    assert max(statements) == 2
    assert not Bottle.objects.filter(drink_until=None).exists()
