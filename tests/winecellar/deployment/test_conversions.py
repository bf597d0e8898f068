"""What an operator sees of a conversion that is done."""

from io import StringIO

import pytest
from django.core.management import call_command
from django.test import Client

from tests.helpers.cast import with_app
from winecellar.accounts.models import User
from winecellar.deployment.doctor.queue import check_processes

pytestmark = pytest.mark.django_db


def check_schedule() -> list[object]:
    return list(check_processes())[-1:]


def test_the_doctor_has_no_complaint() -> None:
    before = check_schedule()
    call_command("run_job", "history-amounts", stdout=StringIO(), stderr=StringIO())
    assert check_schedule() == before


@pytest.mark.expensive
def test_the_admin_lists_it_as_done(admin_client: Client) -> None:
    with_app(User.objects.get(is_superuser=True))
    assert "the job is done" not in admin_client.get("/admin/jobs/scheduledjob/").content.decode()
    call_command("run_job", "history-amounts", stdout=StringIO(), stderr=StringIO())
    assert "the job is done" in admin_client.get("/admin/jobs/scheduledjob/").content.decode()
