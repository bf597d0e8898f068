"""In every test, the site has the database rights that we ship."""

from contextlib import suppress

import pytest
from django.db import ProgrammingError, transaction
from django.http import HttpResponse, StreamingHttpResponse
from django.urls import path

from jobs.lib.database import fetch_value
from jobs.testing import run_job, run_pending
from pricing.previews import drafts
from tests.helpers import cast, rights
from tests.helpers.processes.running import database_url
from winecellar.deployment.database_roles import Role, role_name

pytestmark = [pytest.mark.django_db, pytest.mark.urls(__name__)]
WEB, WORKER = (role_name(rights.PREFIX, role) for role in (Role.WEB, Role.WORKER))


def current_user():
    return fetch_value("SELECT current_user")


def stream(request):
    return StreamingHttpResponse(current_user() for _ in range(1))


def ignore_refusal(request):
    with suppress(ProgrammingError), transaction.atomic():
        fetch_value("DELETE FROM pricing_pricehistory")
    return HttpResponse()


urlpatterns = [
    path("user", lambda request: HttpResponse(current_user())),
    path("stream", stream),
    path("refusal", ignore_refusal),
]


@pytest.fixture
def users(monkeypatch):
    """The session's users after each statement from now on."""
    seen, become = set(), rights._become

    def note_user(session, role):
        become(session, role)
        seen.add(session.info.parameter_status("session_authorization"))

    monkeypatch.setattr(rights, "_become", note_user)
    return seen


def test_a_request_has_the_web_servers_role_and_the_test_keeps_its_own(client):
    assert client.get("/user").text == WEB
    assert b"".join(client.get("/stream").streaming_content).decode() == WEB
    assert fetch_value("SHOW is_superuser") == "on"


def test_a_rollback_does_not_give_a_request_more_rights(client):
    with transaction.atomic():
        client.get("/user")
        transaction.set_rollback(True)
    assert client.get("/user").text == WEB


def test_the_queue_has_the_workers_role(users):
    cast.described(cast.wine())
    assert WORKER not in users
    assert run_pending("search-index")
    assert WORKER in users


def test_a_scheduled_job_has_the_workers_role(users):
    run_job("raw-bodies")
    assert users == {WORKER}


def test_a_task_has_the_workers_role_even_if_a_test_calls_it(users):
    drafts.read_draft.call(0)
    assert users == {WORKER}


def test_a_refusal_is_noticed_even_if_the_site_handles_it(client):
    client.get("/refusal")
    assert rights.refused.pop() == "web: permission denied for table pricing_pricehistory"


def test_a_real_process_signs_in_with_its_programs_role():
    url = database_url()
    assert rights.url_for(["manage.py", "run_worker"], url).startswith(f"postgres://{WORKER}:")
    assert rights.url_for(["-m", "gunicorn"], url).startswith(f"postgres://{WEB}:")
    assert rights.url_for(["manage.py", "migrate"], url) == url


@pytest.mark.all_rights("it tests this marker")
def test_a_test_can_ask_for_all_rights(client):
    assert client.get("/user").text == current_user()
