"""Tests everything that writes to the database at each of its statements. The process dies before or after it, or never
gets the response. The work is then done or not done, and done exactly once after it is repeated.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from concurrent.futures import Future
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from django.contrib import admin
from django.core.management import get_commands, load_command_class
from django.db.models import Max

from jobs.dead_letters import redrive
from jobs.dead_letters.services import ACTIONS
from jobs.models import AuditEntry
from jobs.subscriptions import load_routes
from jobs.worker.external import thread_runner
from pricing.catalogues.importing import importer
from tests.faults import mail_server, subjects
from tests.faults.crash import Points, sweep
from tests.faults.rows import SavedRows
from tests.faults.subjects import NEW_KEY, SUBJECTS, Subject
from tests.helpers.alerts.receiver import receiving
from tests.helpers.catalogues.stages import OneAfterTheOther
from tests.helpers.mailers import use_email_backend
from winecellar.demo.stubs.shops import LocalShop

pytestmark = [
    pytest.mark.django_db(transaction=True),
    pytest.mark.filterwarnings("ignore:This process .* is multi-threaded:DeprecationWarning"),
]
# The other tests of this folder sweep these.
ELSEWHERE = {
    *("route price-history", "route alert-matching", "route notification-delivery"),
    *("route purchase-payment", "route purchase-mail", "command run_scheduler"),
    *("route tasks-default", "route atomic-tasks-labels-default"),  # the other backend has the same handlers
}
# These write nothing, or nothing of their own.
EXEMPT = {
    "command run_worker": "writes what its routes write",
    "command value_cellars": "is run_job with the name of a job",
    "command status": "only reads",
    "command read_label": "only reads",
    "command doctor": "only reads",
    "command journey": "only reads",
    "command prometheus_rules": "only reads",
    "command migrate": "Django's, each migration in its transaction; with a limit for locks (test_migrate.py)",
    "command makemigrations": "writes files only",
    "command loaddata": "Django's, in one transaction (tests/winecellar/deployment/test_dumpdata.py)",
    "command make_roles": "says all of it each time, in one transaction (tests/winecellar/deployment/test_roles.py)",
    "command list_feed_keys": "only reads",
    "command list_signing_secrets": "only reads",
    "command connect_telegram": "writes nothing here, and tells Telegram the same each time",
    "command serve": "runs other commands",
    "command dbshell": "Django's; only starts psql",
    "command runserver": "writes what its pages write",
    "command sendtestemail": "Django's; stores at most its email, for the mailbox page",
    "command backup": "only reads",
    "command restore": "replaces the whole database in one transaction (tests/winecellar/deployment/test_restore.py)",
    "command check_orders": "one transaction; run again it holds the same orders (purchases/test_restores.py)",
    "command check_backup": "writes only to a temporary database",
    "command load_demo_catalogue": "refused in production; run again it adds what is missing (tests/winecellar/demo)",
}


class Inline:
    """Runs effects outside Postgres in the calling thread, so that crash points come in the same order."""

    def __init__(self, name: str) -> None: ...

    def submit(self, perform_: Callable[..., Any], *arguments: Any) -> Future[Any]:
        future: Future[Any] = Future()
        try:
            future.set_result(perform_(*arguments))
        except Exception as error:
            future.set_exception(error)
        return future

    def shutdown(self, **_: Any) -> None: ...


@pytest.fixture(autouse=True)
def _one_thread(tmp_path: Path, settings: Any, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setattr(thread_runner, "EffectThreads", Inline)
    monkeypatch.setattr(importer, "Prefetcher", OneAfterTheOther)
    use_email_backend(settings, mail_server.BACKEND)
    settings.SECRET_KEY, settings.SECRET_KEY_FALLBACKS = NEW_KEY, [settings.SECRET_KEY]
    mail_server.begin(tmp_path / "accepted")
    monkeypatch.setattr(redrive, "BATCH_INTERVAL", timedelta(0))
    settings.FETCH_PAUSE = timedelta(0)
    with receiving(tmp_path, monkeypatch) as there:
        subjects.receiver[:] = [there.url]
        subjects.shop[:] = [LocalShop("shopify").start()]
        settings.ALLOWED_PRIVATE_SERVERS = [*settings.ALLOWED_PRIVATE_SERVERS, subjects.shop[0].host]
        yield
        subjects.shop[0].close()
    mail_server.begin(None)


def sweep_writer(subject: Subject) -> None:
    """Raises for the first point at which the work is half done, or not done once after repeating."""
    subjects.audit_from[:] = [AuditEntry.objects.aggregate(last=Max("id"))["last"] or 0]
    subject.prepare()
    atomic_state = subject.atomic_state or subject.state
    prepared, untouched = SavedRows(), atomic_state()
    subject.act()
    if subject.turns and subject.again:
        subject.again()
    committed, done = atomic_state(), subject.state()
    assert untouched != committed, "it does nothing that is looked at"
    prepared.restore()
    mail_server.forget()

    def act(points: Points) -> None:
        mail_server.points = points
        subject.act()

    def not_half_done() -> None:
        now = atomic_state()
        assert subject.turns or now in (untouched, committed), f"half done: {now}"

    def is_done(where: str) -> None:
        assert subject.state() == done, f"not as it should be after {where}"

    sweep(
        act=act,
        check_after_crash=not_half_done,
        recover=subject.again or subject.act,
        check_end=is_done,
        reset=mail_server.forget,
        prepared=prepared,
    )


@pytest.mark.slow
@pytest.mark.sampled
@pytest.mark.cases(25)
@pytest.mark.parametrize("name", list(SUBJECTS))
def test_a_writer_that_dies_or_hears_nothing_at_any_point_is_done_once_when_it_is_taken_up_again(name: str) -> None:
    sweep_writer(SUBJECTS[name])


def test_every_route_is_in_the_sweep() -> None:
    covered = {name.removeprefix("route ") for name in (*SUBJECTS, *ELSEWHERE) if name.startswith("route ")}
    assert covered == set(load_routes()), "Give each subscription a `route(…)` in tests/faults/subjects.py."


def test_every_command_is_in_the_sweep_or_writes_nothing() -> None:
    ours = {
        name
        for name, app in get_commands().items()
        if not isinstance(app, str) or app.partition(".")[0] in {"jobs", "pricing", "alerts", "winecellar"}
    }
    covered = {name.split()[1] for name in (*SUBJECTS, *ELSEWHERE, *EXEMPT) if name.startswith("command ")}
    assert covered == ours, "Give each command a `command(…)` in tests/faults/subjects.py, or a reason in EXEMPT."
    # One command with several ways to write.
    assert {f"command dead_letters {act}" for act in ACTIONS} <= set(SUBJECTS)
    parser = load_command_class("jobs", "subscriptions").create_parser("manage.py", "subscriptions")
    (ways,) = [each.choices for each in parser._actions if isinstance(each.choices, dict)]
    assert {f"command subscriptions {way}" for way in ways} <= set(SUBJECTS)


def test_every_admin_action_is_in_the_sweep() -> None:
    offered = {
        f"admin {model._meta.model_name} {action if isinstance(action, str) else action.__name__}"
        for model, site in admin.site._registry.items()
        for action in (site.actions or ())
    }
    offered |= {f"admin deadletter {act}" for act in ACTIONS} | {"admin redrive stop"}
    covered = {name for name in SUBJECTS if name.startswith("admin ")}
    assert offered - covered == set(), "Give each admin action a subject in tests/faults/subjects.py."
    assert covered - offered == set()
