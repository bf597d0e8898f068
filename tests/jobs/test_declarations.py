"""What a project has to declare, what the app adds, and which settings it reads."""

from datetime import timedelta

import pytest
from django.core.checks import run_checks
from django.test import override_settings

from jobs import conf, hooks, scheduled_jobs, testing
from jobs.dead_letters.redrive import RUN_REDRIVE
from jobs.scheduler.job import Job, declared_jobs, load_schedule
from jobs.subscriptions import External, Route, declared_routes
from tests.helpers.jobs import routes


@pytest.fixture
def own(settings, monkeypatch):
    """Declares the project's routes and jobs."""

    def declare(*, route_list=(), job_list=()):
        settings.JOBS_QUEUE_ROUTES = settings.JOBS_SCHEDULE = routes.__name__
        monkeypatch.setattr(routes, "ROUTES", list(route_list))
        monkeypatch.setattr(routes, "SCHEDULE", list(job_list), raising=False)

    return declare


def test_a_project_without_modules_gets_redrive_and_retention(settings):
    settings.QUEUE_ROUTES = settings.SCHEDULE = ""
    assert "dead-letter-redrive" in [route.name for route in declared_routes()]
    assert {"ledger-purge", "dead-letter-retention", "message-months"} <= {job.name for job in declared_jobs()}


def test_a_route_or_job_of_the_project_replaces_ours_of_the_same_name(own):
    route = Route("dead-letter-redrive", RUN_REDRIVE, External(print))
    job = Job("ledger-purge", "0 1 * * *", scheduled_jobs.purge_ledger)
    own(route_list=[route], job_list=[job])
    assert [each for each in declared_routes() if RUN_REDRIVE in each.message_types] == [route]
    assert [each for each in declared_jobs() if each.handler is scheduled_jobs.purge_ledger] == [job]
    assert run_checks() == []


def test_an_outside_effect_needs_one_function_and_may_record(declare, send):
    recorded = []
    declare("outside", handler=External(lambda message: message.key.upper(), record=recorded.extend))
    send("a", type_="do_outside")
    testing.run_pending("outside")
    assert [(message.key, result) for message, result in recorded] == [("a", "A")]
    with pytest.raises(TypeError, match="needs a function"):
        External(record=recorded.extend)


@pytest.mark.slow
@pytest.mark.django_db
def test_a_job_needs_a_name_a_schedule_and_a_function(own, monkeypatch):
    calls = []
    jobs = [Job("plain", "0 6 * * *", lambda: calls.append("plain")), Job("with-run", "0 6 1 * *", calls.append)]
    own(job_list=jobs)
    assert run_checks() == []
    assert jobs[0].heartbeat == timedelta(hours=26)
    monkeypatch.setattr(testing, "load_schedule", load_schedule.__wrapped__)
    testing.run_job("plain")
    testing.run_job("with-run")
    assert (calls[0], calls[1].job) == ("plain", "with-run")


def test_a_prefixed_setting_comes_before_a_plain_one_and_that_before_the_default(settings):
    settings.MAX_RECEIVES, settings.JOBS_MAX_RECEIVES = 2, 3
    assert conf.settings.MAX_RECEIVES == 3
    del settings.JOBS_MAX_RECEIVES
    assert conf.settings.MAX_RECEIVES == 2
    settings.MAX_RECEIVES = {"of": "the project"}
    assert conf.settings.MAX_RECEIVES == 5


@pytest.mark.parametrize(
    ("name", "value", "found"),
    [
        ("JOBS_ALARM_MAIL_TO", "ops@example.com", ["jobs.E029"]),
        ("JOBS_VISIBILITY_TIMEOUT", 30, ["jobs.E029"]),
        ("JOBS_ALARM_MAIL_TO", ("ops@example.com",), []),
        ("ALARM_MAIL_TO", "ops@example.com", ["jobs.W004"]),
        ("SCHEDULE", "weekdays", []),
        ("SCHEDULE", "0 9 * * 1-5", []),
        ("HOOKS", {"paid": "shop.paid"}, ["jobs.W004"]),
        ("SCHEDULE", "mistyped.schedule", ["jobs.W004"]),
        ("RUNBOOKS", ["fire", "flood"], ["jobs.W004"]),
        ("JOBS_ROUTES", "shop.routes", ["jobs.W005"]),
        ("JOBS_BOARD_COLOUR", "green", []),
        ("TIME_ZONE", "Europe/Berlin", []),
    ],
)
def test_settings_that_would_be_misread_or_ignored_are_reported(settings, name, value, found):
    setattr(settings, name, value)
    assert [message.id for message in run_checks()] == found


@pytest.mark.parametrize("name", ["HOOKS", "JOBS_HOOKS"])
def test_the_hooks_that_a_test_names_apply_only_during_that_test(name):
    of_the_site = hooks.load_event_history_hooks()
    assert hooks.load_dead_letter_hooks().origin_word == "merchant"
    with override_settings(**{name: ""}):
        assert hooks.load_dead_letter_hooks().origin_word == "origin"
        assert hooks.load_event_history_hooks() != of_the_site
    assert hooks.load_dead_letter_hooks().origin_word == "merchant"
    assert hooks.load_event_history_hooks() == of_the_site
