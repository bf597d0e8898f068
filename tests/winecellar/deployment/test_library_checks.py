"""A site does not start with a library that has dropped a private name which it uses."""

import pytest
from allauth.account.adapter import DefaultAccountAdapter
from allauth.account.views import EmailView
from django.contrib.sessions.backends.base import SessionBase
from opentelemetry.sdk.metrics.export import PeriodicExportingMetricReader

from jobs.checks.libraries import check_private_interfaces
from winecellar.deployment.library_checks import check_overridden_methods


def find_errors():
    return [error.msg for error in (*check_overridden_methods(), *check_private_interfaces())]


@pytest.mark.parametrize(
    ("owner", "name"), [(EmailView, "_action_send"), (EmailView, "_action_primary"), (SessionBase, "_session_key")]
)
def test_a_missing_name_is_reported(monkeypatch, owner, name):
    assert find_errors() == []
    monkeypatch.delattr(owner, name)
    [error] = find_errors()
    assert name in error


@pytest.mark.parametrize(
    ("owner", "method", "name"),
    [
        (DefaultAccountAdapter, "_rollback_login_failed_rl_usage", "_login_failed_rl_usage"),
        (PeriodicExportingMetricReader, "__init__", "_export_lock"),
    ],
)
def test_an_attribute_that_its_method_no_longer_uses_is_reported(monkeypatch, owner, method, name):
    monkeypatch.setattr(owner, method, lambda self: None)
    [error] = find_errors()
    assert f"has no {name} in" in error
