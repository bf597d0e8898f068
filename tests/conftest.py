"""Configures pytest for all tests. tests/environment.py sets the environment before Django reads it."""

import gc
import os
from collections.abc import Iterator
from datetime import timedelta
from types import SimpleNamespace
from typing import Any

import pytest
from hypothesis import HealthCheck
from hypothesis import settings as hypothesis_settings

from tests import offline, soak

pytest_plugins = ["tests.outcomes"]
# No time limits, which a busy machine would exceed.
hypothesis_settings.register_profile(
    "tests", max_examples=soak.number(30, 200), deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
hypothesis_settings.load_profile("tests")
offline.refuse_other_hosts()
gc.disable()  # until all tests are collected: it would take a quarter of that time

# Folders whose tests share a server, a browser or a build. One process runs all of them.
SHARED = ("browser", "replicas", "hosts", "benchmarks", "package")
# Folders whose tests take minutes each, and go to any process.
SPREAD = ("debian",)


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_make_scheduler(config: pytest.Config, log: Any) -> Any:
    """Distributes files, or whole folders, among the processes. (Groups of xdist 3.8 do not work with pytest 9.)"""
    from xdist.scheduler import LoadScopeScheduling

    class ByFile(LoadScopeScheduling):
        def _split_scope(self, nodeid: str) -> str:
            folder = soak.folder_of(nodeid)
            if folder in SHARED:
                return folder
            return nodeid if folder in SPREAD else nodeid.partition("::")[0]

    return ByFile(config, log)


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    selected = soak.select(items)
    config.hook.pytest_deselected(items=list(set(items) - set(selected)))
    items[:] = selected


def pytest_make_parametrize_id(val: object, argname: str) -> str | None:
    """Leaves binary data out of a test's name. An archive contains the time, and all processes need the same names."""
    return argname if isinstance(val, bytes) and b"\0" in val else None


def pytest_runtest_setup(item: pytest.Item) -> None:
    from jobs.lib.database import outage

    soak.skip_unless_due(item)
    outage.forget()  # or the next request would look whether it is over


def pytest_collection_finish() -> None:
    """Excludes all that is loaded by now from garbage collection."""
    from jobs.lib.garbage_collection import freeze_loaded_objects

    freeze_loaded_objects()
    gc.enable()


@pytest.fixture(autouse=True)
def _no_other_host() -> Iterator[None]:
    """Fails a test that tried to reach another host, even if the code under test handled the error."""
    yield
    hosts, offline.refused[:] = list(offline.refused), []
    assert not hosts, f"The test tried to reach {hosts}. Use a server on this machine."


@pytest.fixture(scope="session", autouse=True)
def _quick_to_begin() -> Iterator[None]:
    """Replaces a slow password hash, and a scan of all static files for each new test client."""
    from django.test import override_settings

    with override_settings(PASSWORD_HASHERS=["tests.hashers.FastHasher"], WHITENOISE_AUTOREFRESH=True):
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

    from tests import clean, databases

    clean.replace_django_cleanup()
    name = f"test_{os.environ.get('PYTEST_XDIST_WORKER', 'main')}"
    databases.create(name)
    with django_db_blocker.unblock():
        connection.close()
        connection.settings_dict["NAME"] = name
