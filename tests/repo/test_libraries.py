"""Sites can install the security releases of libraries, and notice one that drops what we override."""

import tomllib
from pathlib import Path

import pytest
from allauth.account.adapter import DefaultAccountAdapter
from django.core import checks
from gunicorn.workers.gthread import ThreadWorker
from packaging.requirements import Requirement
from packaging.version import Version
from urllib3.connection import HTTPConnection

ROOT = Path(__file__).resolve().parents[2]
NARROW = {"django", "rapidocr"}  # of the latter we use two model files and no code


@pytest.mark.parametrize("file", ["pyproject.toml", "jobs/pyproject.toml"])
def test_only_major_versions_are_bounded(file: str) -> None:
    project = tomllib.loads((ROOT / file).read_text())["project"]
    extras = [text for texts in project["optional-dependencies"].values() for text in texts]
    too_narrow = [
        str(requirement)
        for requirement in map(Requirement, [*project["dependencies"], *extras])
        for bound in requirement.specifier
        if requirement.name not in NARROW and bound.operator not in {">=", "!="}
        if bound.operator != "<" or len(Version(bound.version).release) > 1
    ]
    assert too_narrow == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("base_class", "method"),
    [
        (HTTPConnection, "_new_conn"),
        (ThreadWorker, "get_thread_pool"),
        (DefaultAccountAdapter, "_get_login_attempts_cache_key"),
    ],
)
def test_a_library_without_a_method_that_we_override_is_refused(
    base_class: type, method: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delattr(base_class, method)
    (error,) = [message for message in checks.run_checks() if message.is_serious()]
    assert f"has no {base_class.__name__}.{method}" in error.msg
