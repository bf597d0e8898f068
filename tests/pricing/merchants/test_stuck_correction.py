"""A correction that the worker's rights have stopped goes on after the upgrade that grants them."""

import pytest
from django.utils import timezone

from jobs.dead_letters import services as dead_letters
from jobs.dead_letters.filters import Selection
from jobs.lib.database import execute
from jobs.models import DeadLetter
from jobs.models.dead_letters import DeadLetterDecision
from jobs.testing import run_pending
from pricing.models import CatalogueFile, PriceHistory
from tests.helpers import rights
from tests.helpers.catalogues.importing import csv
from tests.helpers.catalogues.uploading import press, publish, sign_in, upload
from winecellar.deployment.database_roles import Role, role_name
from winecellar.deployment.grants import grant_after_migrate, make_roles, remember_tables_before_migrate

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


@pytest.fixture
def rights_of_0_15(settings):
    settings.DATABASE_ROLES = rights.PREFIX
    worker = role_name(rights.PREFIX, Role.WORKER)
    execute(f"REVOKE INSERT, UPDATE, DELETE ON pricing_removedprice FROM {worker}")
    execute(f"REVOKE UPDATE, DELETE ON pricing_pricehistory FROM {worker}")
    yield
    make_roles(rights.PREFIX)


def currencies_in_history():
    return set(PriceHistory.objects.values_list("native_currency", flat=True))


def test_a_redrive_finishes_it_after_migrate(client, settings, rights_of_0_15):
    settings.MAX_RECEIVES = 1
    price_list = csv("Marten Rioja 2018,14", head="Wine,Price")
    page = publish(upload(sign_in(client), price_list), currency="EUR", tax="included")
    run_pending()
    press(press(press(page, "Change answers"), "Show offers", currency="GBP"), "Publish prices")
    run_pending(raise_errors=False)
    assert DeadLetter.objects.count() == 1
    assert set(rights.refused) == {"worker: permission denied for table pricing_removedprice"}
    rights.refused.clear()
    assert currencies_in_history() == {"EUR", "GBP"}

    remember_tables_before_migrate()
    grant_after_migrate()
    stuck = Selection(subscription="catalogue-refresh")
    dead_letters.redrive(selection=stuck, kind=DeadLetterDecision.REDRIVE, by="olga", note="new", now=timezone.now())
    run_pending(delayed=True)

    assert CatalogueFile.objects.latest("pk").status == CatalogueFile.Status.DONE
    assert currencies_in_history() == {"GBP"}
