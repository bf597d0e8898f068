"""A worker imports the project's tasks and indexes its URLs when it starts."""

import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from django.urls import get_resolver, path

from jobs.worker.process import preloading


def test_a_worker_for_tasks_imports_their_modules_and_survives_a_broken_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    modules = {"broken_tasks": tmp_path / "broken_tasks.py", "sound_tasks": tmp_path / "sound_tasks.py"}
    modules["broken_tasks"].write_text("raise SystemExit('no licence key')")
    modules["sound_tasks"].write_text("")
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(preloading, "task_modules", lambda: modules)
    preloading.import_task_modules(["strict"])
    assert "sound_tasks" not in sys.modules
    preloading.import_task_modules(["strict", "tasks-default"])
    assert sys.modules.pop("sound_tasks")


def test_imported_urls_are_indexed(settings, monkeypatch: pytest.MonkeyPatch) -> None:
    urls = SimpleNamespace(urlpatterns=[path("wines/", print, name="wines")])
    monkeypatch.setitem(sys.modules, "shop_urls", urls)
    settings.ROOT_URLCONF = "shop_urls"
    preloading.index_urls()
    assert get_resolver()._populated


def test_urls_are_not_imported_for_their_index(settings, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "unused_urls.py").write_text("urlpatterns = []")
    monkeypatch.syspath_prepend(tmp_path)
    settings.ROOT_URLCONF = "unused_urls"
    preloading.index_urls()
    assert "unused_urls" not in sys.modules
