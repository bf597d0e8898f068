"""deploy/: what it starts exists, ends in time, may do no more than it needs, and systemd understands it."""

import re
import shutil
import subprocess
from pathlib import Path

import pytest
from django.conf import settings
from django.core.management import get_commands

from winecellar import gunicorn_conf

DEPLOY = Path(settings.BASE_DIR) / "deploy"
SERVICES = sorted((DEPLOY / "systemd").glob("*.service"))
PYTHON = "/srv/winecellar/.venv/bin/python "
# Above this systemd calls a service exposed (`systemd-analyze security`); its scale goes to 10.
MAX_EXPOSED = 2.0


def lines(unit: Path) -> dict[str, list[str]]:
    found: dict[str, list[str]] = {}
    for name, value in re.findall(r"^(\w+)=(.*)$", unit.read_text(), re.MULTILINE):
        found.setdefault(name, []).append(value)
    return found


def seconds(unit: str) -> int:
    return int(lines(DEPLOY / "systemd" / unit)["TimeoutStopSec"][0])


@pytest.mark.parametrize("unit", SERVICES, ids=lambda unit: unit.name)
def test_a_unit_runs_an_existing_command_as_an_unprivileged_user(unit: Path) -> None:
    directives = lines(unit)
    (command,) = directives["ExecStart"]
    assert command.startswith(PYTHON)
    what = command.removeprefix(PYTHON).split()
    if what[0] == "manage.py":
        assert what[1] in get_commands()
    else:
        assert what == ["-m", "gunicorn", "winecellar.wsgi", "-c", "winecellar/gunicorn_conf.py"]
        assert (Path(settings.BASE_DIR) / what[-1]).exists()
    assert directives["User"] == ["winecellar"]
    assert directives["CapabilityBoundingSet"] == [""]
    for hardening in ("NoNewPrivileges", "PrivateTmp", "PrivateDevices", "ProtectHome", "RestrictSUIDSGID"):
        assert directives[hardening] == ["yes"], hardening


@pytest.mark.parametrize("name", ["winecellar.service", "winecellar-scheduler.service"])
def test_the_scheduler_may_write_its_backups_and_the_file_of_erasures(name: str) -> None:
    (state_directory,) = lines(DEPLOY / "systemd" / name)["StateDirectory"]
    (folder,) = lines(DEPLOY / "common.env.example")["BACKUP_FOLDER"]
    assert Path(folder).is_relative_to(Path("/var/lib", state_directory))


def test_stop_timeouts_are_longer_than_graceful_shutdowns() -> None:
    grace = settings.WORKER_GRACE.total_seconds()
    for unit in ("winecellar.service", "winecellar-worker@.service"):
        assert seconds(unit) > grace + settings.WORKER_WATCHDOG.total_seconds()
    assert seconds("winecellar-scheduler.service") > grace
    assert seconds("winecellar-web.service") > gunicorn_conf.graceful_timeout


def test_the_procfile_and_the_units_start_the_same() -> None:
    """Without migrate: Procfile runners such as honcho and foreman stop everything when one command ends.

    winecellar.service runs all of them on one server.
    """
    processes = dict(re.findall(r"^(\w+): python (.+)$", (DEPLOY / "Procfile").read_text(), re.MULTILINE))
    directives = {unit.name: lines(unit) for unit in SERVICES}
    units = {
        name: each["ExecStart"][0].removeprefix(PYTHON)
        for name, each in directives.items()
        if each["Type"] != ["oneshot"] and name != "winecellar.service"
    }
    assert len(units) == 4
    assert sorted(processes.values()) == sorted(units.values())


@pytest.fixture(scope="module")
def copies(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The units with programs that are here: systemd looks whether there are such."""
    if not shutil.which("systemd-analyze"):
        pytest.skip("systemd is not installed here; what does not need it is tested above")
    folder = tmp_path_factory.mktemp("units")
    for unit in (DEPLOY / "systemd").iterdir():
        (folder / unit.name).write_text(unit.read_text().replace(PYTHON, "/bin/true "))
    return folder


def analyze(*arguments: str) -> str:
    done = subprocess.run(["systemd-analyze", *arguments], capture_output=True, text=True, check=False)
    return done.stdout + done.stderr


@pytest.mark.slow
def test_systemd_understands_every_line(copies: Path) -> None:
    units = sorted(copies.iterdir())
    # It has a word about units of this machine too, and about documentation that is not on it.
    ours = [line for line in analyze("verify", *map(str, units)).splitlines() if str(copies) in line]
    assert ours == []
    (copies / "winecellar-broken.service").write_text("[Service]\nExecStart=/bin/true\nProtectSytem=strict\n")
    assert "ProtectSytem" in analyze("verify", str(copies / "winecellar-broken.service"))
    (copies / "winecellar-broken.service").unlink()


@pytest.mark.parametrize("name", [unit.name for unit in SERVICES])
def test_systemd_calls_no_service_exposed(copies: Path, name: str) -> None:
    report = analyze("security", "--offline=true", "--no-pager", str(copies / name))
    (level,) = re.findall(r"Overall exposure level for \S+: ([0-9.]+)", report)
    assert float(level) <= MAX_EXPOSED
