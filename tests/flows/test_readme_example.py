"""The README's code publishes an event with its change, and its handler gets it."""

import re

import pytest
from django.db import transaction

from jobs import subscriptions
from jobs.queue import declared
from jobs.testing import run_pending
from tests import ROOT
from tests.helpers.cellars.cast import bottle
from winecellar import routes
from winecellar.cellars.models import Bottle
from winecellar.event_schemas import MESSAGES

pytestmark = pytest.mark.django_db


@pytest.fixture
def open_bottle(monkeypatch):
    """Runs the example, and adds its routes to the site's."""
    [code] = re.findall(r"```python\n(.*?)```", (ROOT / "README.md").read_text(), re.DOTALL)
    names = {"__name__": "example"}
    exec(code, names)
    monkeypatch.setitem(MESSAGES, "bottle.opened", {"properties": {"id": {"type": "integer"}}})
    with monkeypatch.context() as patch:
        patch.setattr(routes, "ROUTES", [*routes.ROUTES, *names["ROUTES"]])
        subscriptions.load_routes.cache_clear()
        declared.ensure_subscriptions()
        yield names["open_bottle"]
    subscriptions.load_routes.cache_clear()


def count():
    return Bottle.objects.values_list("quantity", "on_order").get()


def test_opening_the_last_bottle_orders_six_more(open_bottle):
    row = bottle(quantity=2)
    open_bottle(row.pk)
    assert run_pending("reorders") == 1
    assert count() == (1, 0)
    open_bottle(row.pk)
    assert count() == (0, 0)
    run_pending("reorders")
    assert count() == (0, 6)


def test_a_change_that_is_rolled_back_has_no_event(open_bottle):
    row = bottle(quantity=1)
    with transaction.atomic():
        open_bottle(row.pk)
        transaction.set_rollback(True)
    assert run_pending("reorders") == 0
    assert count() == (1, 0)
