"""Emails and runbooks name the commands of the set-up in use, and no others."""

import shlex

import pytest

from jobs.incidents import runbook_pages, runbooks
from jobs.incidents.alarms import ALARMS
from winecellar.config import setups
from winecellar.config.setups import Setup


def test_set_ups_with_systemd_are_recognized_by_their_settings_files(tmp_path, monkeypatch):
    monkeypatch.setattr(setups, "SETTINGS_FOLDER", tmp_path)
    assert setups.detect_setup(production=True) is Setup.TERMINAL
    (tmp_path / "common.env").touch()
    assert setups.detect_setup(production=True) is Setup.SERVER
    (tmp_path / "worker.env").touch()
    assert setups.detect_setup(production=True) is Setup.UNITS
    assert setups.detect_setup(production=False) is Setup.TERMINAL


@pytest.mark.parametrize(
    ("setup", "command"),
    [
        (Setup.TERMINAL, "manage.py serve"),
        (Setup.SERVER, "systemctl restart winecellar"),
        (Setup.CONTAINER, "docker compose restart site"),
        (Setup.UNITS, "systemctl restart winecellar-scheduler"),
        (Setup.OTHER, "manage.py run_scheduler"),
    ],
)
def test_the_remedy_fits_the_set_up(setup, command, settings):
    settings.MANAGE_COMMAND, settings.RUNBOOK_COMMANDS = setups.manage_command(setup), setups.runbook_commands(setup)
    (only,) = [line for line in runbooks.first_commands("scheduler-silent").splitlines() if not line.startswith("#")]
    assert " ".join(shlex.split(only)).endswith(command)
    assert ("winecellar-scheduler" in runbooks.runbook_text("scheduler-silent")) == (setup is Setup.UNITS)
    assert f"{settings.MANAGE_COMMAND} status --watch" in runbooks.first_commands("queue-late")


def test_a_runbook_of_the_site_includes_that_of_the_queue():
    page = runbook_pages.render("hot-partition")
    assert [heading for _, heading in page.sections] == ["1. Find the key", "2. Fix it", "On this site"]
    assert "jobs/runbooks" not in page.html


def test_a_project_with_only_the_queue_has_a_runbook_for_each_alarm(settings):
    settings.RUNBOOKS, settings.RUNBOOK_COMMANDS, settings.MANAGE_COMMAND = None, {}, "python manage.py"
    assert runbooks.first_commands("no-worker") == "python manage.py run_worker"
    assert runbooks.runbook_path("no-worker") == "jobs/runbooks/no-worker.md"
    for name, alarm in ALARMS.items():
        page, _, section = alarm.runbook.partition("#")
        assert f"`{name}`" in runbook_pages.read(page)
        assert not section or f'<h2 id="{section}">' in runbook_pages.render(page).html


def test_a_project_without_the_admin_has_first_commands_for_each_alarm(settings):
    settings.RUNBOOKS, settings.ROOT_URLCONF = None, "pricing.feed_urls"
    assert all(runbooks.first_commands(name) for name in ALARMS)


def test_an_alarm_whose_runbook_is_missing_still_has_a_first_command(settings):
    assert runbook_pages.first_commands("not-written-yet") == f"{settings.MANAGE_COMMAND} status"
