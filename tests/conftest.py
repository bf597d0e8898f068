"""Configures pytest for all tests. tests/helpers/environment.py sets the environment before Django reads it."""

import gc
import os
import pkgutil
import random
import sys
from collections.abc import Iterator
from datetime import timedelta
from types import SimpleNamespace
from typing import Any

import pytest
from hypothesis import HealthCheck
from hypothesis import settings as hypothesis_settings
from hypothesis.internal.conjecture import providers

from tests import helpers
from tests.helpers import offline, server, soak, time_limits

pytest_plugins = ["tests.helpers.suites", "tests.helpers.outcomes", "tests.helpers.results"]
# So that an assertion which fails in a helper shows its values too.
for helper in pkgutil.iter_modules(helpers.__path__, "tests.helpers."):
    if helper.name not in sys.modules:
        pytest.register_assert_rewrite(helper.name)
# No time limits, which a busy machine would exceed. Only the long tests try other examples in each run.
hypothesis_settings.register_profile(
    "tests",
    max_examples=soak.number(30, 200),
    derandomize=not soak.SOAK,
    deadline=None,
    suppress_health_check=[HealthCheck.too_slow],
)
hypothesis_settings.load_profile("tests")
if not soak.SOAK:
    # Hypothesis also tries the constants of all imported modules, so earlier tests would change a test's examples.
    # It has no setting for that.
    pytest.MonkeyPatch().setattr(providers, "_get_local_constants", providers.Constants)
offline.refuse_other_hosts()
gc.disable()  # until all tests are collected: it would take a quarter of that time
# Their jitter decides when something is due, such as on which day a shop is read.
MODULES_WITH_JITTER = (
    "alerts.deliver.channels.handler",
    "jobs.scheduler.runner",
    "pricing.following.sources.retries",
    "pricing.following.sources.services",
    "pricing.pictures.handler",
)


def pytest_sessionstart() -> None:
    """Stops before the first test, and before xdist starts its processes, if the tests cannot use their server."""
    if problem := server.find_server_problem():
        raise pytest.UsageError(f"{problem} {server.REMEDY}")


def pytest_make_parametrize_id(val: object, argname: str) -> str | None:
    """Leaves binary data out of a test's name. An archive contains the time, and all processes need the same names."""
    return argname if isinstance(val, bytes) and b"\0" in val else None


def pytest_runtest_setup(item: pytest.Item) -> None:
    from jobs.lib.database import outage
    from winecellar.cellars.photos import reader

    if item.get_closest_marker("labels") and not reader.IS_INSTALLED:
        pytest.skip("the extra “labels” is not installed")
    outage.forget()  # or the next request would look whether it is over


def pytest_collection_finish() -> None:
    """Notes the site's entry points, and excludes all that is loaded by now from garbage collection."""
    from jobs.lib.garbage_collection import freeze_loaded_objects
    from tests.helpers import rights

    rights.find_entry_points()
    freeze_loaded_objects()
    gc.enable()


@pytest.fixture(autouse=True)
def _no_other_host() -> Iterator[None]:
    """Fails a test that tried to reach another host, even if the code under test handled the error."""
    yield
    hosts, offline.refused[:] = list(offline.refused), []
    assert not hosts, f"The test tried to reach {hosts}. Use a server on this machine."


@pytest.fixture(autouse=True)
def _rights_that_we_ship(request: pytest.FixtureRequest) -> Iterator[None]:
    """Fails a test in which Postgres refused the site something, even if the code under test handled the error."""
    from tests.helpers import rights

    marker = request.node.get_closest_marker("all_rights")
    assert marker is None or marker.args, "Say why the site needs all rights in this test."
    rights.has_all_rights = marker is not None
    yield
    rights.has_all_rights = False
    refused, rights.refused[:] = list(rights.refused), []
    assert not refused, f"A role lacks a right. See winecellar/deployment/database_roles.py. {refused[0]}"


@pytest.fixture(autouse=True)
def _same_jitter() -> Iterator[None]:
    """Gives each module its own seeded generator. Workers would draw from a shared one, and not always as often."""
    with pytest.MonkeyPatch.context() as patch:
        for module in MODULES_WITH_JITTER:
            patch.setattr(f"{module}.random", random.Random(soak.SEED))
        yield


@pytest.fixture(autouse=soak.SUITE == "soak")
def _shuffled_drains(monkeypatch: pytest.MonkeyPatch) -> None:
    """Lets the soak take subscriptions and keys in any order, as real workers do. Its seed repeats that order."""
    from jobs import testing
    from jobs.worker.process import draining

    chance, in_order = random.Random(soak.SEED), draining.order_partitions

    def shuffle(*arguments: Any) -> list[Any]:
        partitions = in_order(*arguments)
        return chance.sample(partitions, len(partitions))

    monkeypatch.setattr(draining, "order_partitions", shuffle)
    monkeypatch.setattr("jobs.worker.partitions.random", random.Random(soak.SEED))
    monkeypatch.setattr(testing, "drain", lambda names, pool, in_order: draining.drain(names, pool=pool))


@pytest.fixture
def stopped_clock(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keeps a new minute from beginning between two pages that a test compares."""
    from django.utils import timezone

    now = timezone.now()
    monkeypatch.setattr(timezone, "now", lambda: now)


@pytest.fixture
def deep_recursion() -> Iterator[None]:
    """Turns the garbage collector off for a test that reaches Python's recursion limit.

    A collection just below that limit leaves no stack for the finalisers of what earlier tests have left. pytest then
    has none to report their errors either, and fails the running test.
    """
    from jobs.lib.garbage_collection import gc_disabled

    with gc_disabled():
        yield


@pytest.fixture(scope="session", autouse=True)
def _quick_to_begin() -> Iterator[None]:
    """Replaces a slow password hash, and a scan of all static files for each new test client."""
    from django.test import override_settings

    with override_settings(PASSWORD_HASHERS=["tests.helpers.hashers.FastHasher"], WHITENOISE_AUTOREFRESH=True):
        yield


@pytest.fixture(scope="session", autouse=True)
def _as_after_migrate() -> None:
    """Spares the first test that publishes a query. Another process has migrated its database."""
    from jobs.queue import declared

    declared.comparison.unmigrated_types = {}


@pytest.fixture(scope="session", autouse=True)
def _long_time_limits() -> Iterator[None]:
    from django.test import override_settings

    limits = {
        name: value for name, value in vars(time_limits).items() if name.isupper() and isinstance(value, timedelta)
    }
    with override_settings(**limits), pytest.MonkeyPatch.context() as patch:
        patch.setattr("pricing.previews.drafts.SECONDS_IN_REQUEST", time_limits.WAIT_TIMEOUT)
        yield


@pytest.fixture(scope="session", autouse=True)
def _no_second_try_within_a_drain() -> Iterator[None]:
    """Makes failed messages wait for the whole backoff. A random one may be so short that `drain` retries at once."""
    from django.test import override_settings

    from jobs.worker import failures

    with pytest.MonkeyPatch.context() as patch, override_settings(RETRY_BACKOFF_BASE=timedelta(hours=1)):
        patch.setattr(failures, "random", SimpleNamespace(uniform=lambda _low, high: high))
        yield


@pytest.fixture(scope="session")
def django_db_setup(django_test_environment: None, django_db_blocker: Any) -> None:
    """Gives each test process a database with all tables. Replaces pytest-django's fixture."""
    from django.db import connection

    from tests.helpers import clean, databases, rights

    clean.replace_django_cleanup()
    name = f"test_{os.environ.get('PYTEST_XDIST_WORKER', 'main')}"
    databases.create(name)
    with django_db_blocker.unblock():
        connection.close()
        connection.settings_dict["NAME"] = name
        rights.install()
