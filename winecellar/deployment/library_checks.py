"""Refuses to start with a release of Django, gunicorn or allauth that lacks a private name which the site uses."""

from collections.abc import Iterator
from typing import Any

from allauth.account.adapter import DefaultAccountAdapter
from django.contrib.sessions.backends.base import SessionBase
from django.core.checks import CheckMessage, register
from gunicorn.arbiter import Arbiter  # type: ignore[import-untyped]
from gunicorn.workers.gthread import ThreadWorker  # type: ignore[import-untyped]

from jobs.lib.private_interfaces import report_missing, report_unused


@register()
def check_overridden_methods(**_: Any) -> list[CheckMessage]:
    return [*_check_django(), *_check_gunicorn(), *_check_allauth()]


def _check_django() -> Iterator[CheckMessage]:
    """Reports what accounts/sessions.py misses of Django."""
    yield from report_missing("Django", SessionBase, "_session_key")


def _check_gunicorn() -> Iterator[CheckMessage]:
    """Reports missing methods of gunicorn that gunicorn_conf.py and serve.py rely on."""
    yield from report_missing("gunicorn", ThreadWorker, "get_thread_pool", "handle", "murder_keepalived")
    yield from report_missing("gunicorn", Arbiter, "start", "manage_workers")


def _check_allauth() -> Iterator[CheckMessage]:
    """Reports missing methods of django-allauth that security/rate_limits.py and accounts/views.py rely on."""
    from allauth.account.views import EmailView  # noqa: PLC0415  (it needs all apps to be ready)

    methods = ("_get_login_attempts_cache_key", "_rollback_login_failed_rl_usage")
    yield from report_missing("django-allauth", DefaultAccountAdapter, *methods)
    if roll_back := getattr(DefaultAccountAdapter, "_rollback_login_failed_rl_usage", None):
        yield from report_unused("django-allauth", roll_back, "_login_failed_rl_usage")
    yield from report_missing("django-allauth", EmailView, "_action_send", "_action_primary")
