"""Incidents of two former alarms, and reports with a former count, still open. We add them to a dump."""

import pytest
from django.core.management import call_command
from django.db import connection
from django.test import Client

from jobs.admin.base import change_url
from jobs.incidents import runbooks
from jobs.models import Incident
from pricing.catalogues.reports import report
from pricing.models import CatalogueFile
from tests.helpers.cast import with_app
from tests.released import dumps
from winecellar.accounts.models import User

pytestmark = [pytest.mark.django_db, pytest.mark.promise, pytest.mark.slow]
ADD_INCIDENTS = """
INSERT INTO jobs_incident
    (alarm, subject, severity, summary, since, last_true_at, acknowledged_by, opened_at, closed_at)
SELECT alarm, subject, 'warn', summary, now(), now(), '', opened_at, closed_at
FROM (VALUES
    ('shop-silent', 'mch_2001 shopify', 'Closed.', now(), now()),
    ('shop-silent', 'mch_2001 shopify', 'Open.', now(), NULL),
    ('shop-silent', 'mch_2002 shopify', 'Only suspected, and known under both names.', NULL, NULL),
    ('prices-missing', 'mch_2002 shopify', 'Its twin.', now(), NULL),
    ('source-failing', '1', 'Open under both names.', now(), NULL),
    ('prices-missing', 'source 1', 'Its twin.', now(), NULL),
    ('source-failing', '2', 'Open.', now(), NULL)
) AS incident (alarm, subject, summary, opened_at, closed_at)
"""
ADD_LAPSING_ROW = """
UPDATE pricing_cataloguefile SET lapsing = 1, lapsing_listings = '[{"listing": "U9", "ends_on": "2027-01-31"}]'
WHERE id = 7
"""


@pytest.fixture(scope="module", autouse=True)
def upgraded(django_db_setup, django_db_blocker):
    with django_db_blocker.unblock(), dumps.connect_to("0402a33b"):
        with connection.cursor() as cursor:
            cursor.execute(ADD_INCIDENTS)
            assert cursor.execute(ADD_LAPSING_ROW).rowcount == 1
        call_command("migrate", verbosity=0)
        yield


@pytest.fixture
def operator():
    client = Client()
    client.force_login(with_app(User.objects.create_superuser("new.operator@winecellar.example")))
    return client


def test_each_subject_keeps_one_open_incident_of_the_present_alarm():
    assert [(each.alarm, each.subject, each.state) for each in Incident.objects.order_by("pk")] == [
        ("prices-missing", "mch_2001 shopify", "closed"),
        ("prices-missing", "mch_2001 shopify", "open"),
        ("prices-missing", "mch_2002 shopify", "open"),
        ("prices-missing", "source 1", "closed"),
        ("prices-missing", "source 1", "open"),
        ("prices-missing", "source 2", "open"),
    ]


def test_each_incident_has_its_page_and_its_runbook(operator):
    for incident in Incident.objects.all():
        page = operator.get(change_url(Incident, incident.pk)).text
        assert incident.summary in page
        assert runbooks.runbook_path(incident.alarm) == "docs/runbooks/missing-prices.md"


def test_a_report_that_counted_lapsing_rows_opens_without_them(operator):
    file = CatalogueFile.objects.get(pk=7)
    assert file.name in operator.get(change_url(CatalogueFile, file.pk)).text
    shown = report.as_json(file)
    assert shown["status"] == "done"
    assert not shown.keys() & {"lapsing", "lapsing_listings"}
