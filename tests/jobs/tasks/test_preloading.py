"""A worker imports the project's tasks when it starts."""

import sys
from pathlib import Path

import pytest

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
