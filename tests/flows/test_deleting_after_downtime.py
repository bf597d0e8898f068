"""Time in which the site was off, or which its clock has skipped, brings no deletion closer."""

from datetime import timedelta

import pytest
from django.core.management import call_command
from django.utils import timezone

from alerts.models import Alert
from jobs.models import Incident
from pricing.catalogues import files
from pricing.models import CatalogueFile, CataloguePiece, FeedAnswer
from tests.helpers import cast
from winecellar.accounts.models import UnsentEmail

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
DAY = timedelta(days=1)


def deleted_alert(at):
    Alert.objects.filter(pk=cast.alert().pk).update(deleted_at=at)
    return Alert


def price_list(at):
    files.receive(merchant=cast.merchant(), name="a.csv", data=[b"name,price\n"], as_of=at, send=True, by="", now=at)
    CatalogueFile.objects.update(status=CatalogueFile.Status.REFUSED, error="Empty.", received_at=at, finished_at=at)
    return CataloguePiece


def stored_answer(at):
    FeedAnswer.objects.create(merchant=cast.merchant(), key="1", body_sha256="0", created_at=at)
    return FeedAnswer


def unsent_email(at):
    UnsentEmail.objects.create(to="a@example.com", message_id="1", subject="", sealed_text="", created_at=at)
    return UnsentEmail


@pytest.mark.parametrize(
    ("job", "create"),
    [
        ("deleted-alerts", deleted_alert),
        ("catalogue-files", price_list),
        ("account-leftovers", unsent_email),
        ("feed-answers", stored_answer),
    ],
)
def test_a_row_is_deleted_only_by_the_time_in_which_the_site_ran(job, create):
    now = timezone.now()
    model = create(now - 30 * DAY)
    times = {"since": now - 30 * DAY, "opened_at": now, "last_true_at": now, "closed_at": now}
    Incident.objects.create(alarm="site-was-off", severity="warn", summary="", **times)
    call_command("run_job", job)
    assert model.objects.exists()
    Incident.objects.all().delete()
    call_command("run_job", job)
    assert not model.objects.exists()
