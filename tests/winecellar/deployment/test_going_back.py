"""The commands of docs/hosting/upgrade.md take a site at home back to the previous release."""

import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.request import urlopen

import pytest

from tests import ROOT
from tests.helpers.ports import answers, free_port
from tests.helpers.time_limits import WAIT_TIMEOUT
from tests.helpers.waiting import wait_until
from tests.released import PREVIOUS_RELEASE, unpack_previous_release

pytestmark = [pytest.mark.processes, pytest.mark.soak]


@contextmanager
def terminal(commands: str, *, code: Path, home: Path, port: int) -> Iterator[None]:
    """Runs commands as a user who has installed that code, and presses Ctrl-C at the end."""
    environment = {
        "PATH": os.environ["PATH"],
        "HOME": str(home),
        "WINECELLAR_DIR": str(home / ".local/share/winecellar"),
        "BIND": f"127.0.0.1:{port}",
        "WEB_CONCURRENCY": "1",
    }
    script = f'winecellar() {{ "{sys.executable}" -m winecellar.cli "$@"; }}\ntrap : INT\n{commands}'
    shell = subprocess.Popen(["bash", "-c", script], cwd=code, env=environment, start_new_session=True)
    try:
        yield
    finally:
        os.killpg(shell.pid, signal.SIGINT)
        shell.wait(WAIT_TIMEOUT)
        stop = [sys.executable, "-m", "winecellar.cli", "postgres", "stop"]
        subprocess.run(stop, cwd=code, env=environment, check=True)


def read_wines_page(port: int) -> str:
    wait_until(lambda: answers(port), what="the site answers")
    with urlopen(f"http://127.0.0.1:{port}/wines", timeout=WAIT_TIMEOUT) as page:
        return page.read().decode()


def test_the_previous_release_serves_the_data_of_this_one(tmp_path: Path) -> None:
    old, home, port = unpack_previous_release(tmp_path), tmp_path / "home", free_port()
    (tmp_path / "wines.csv").write_text("name,producer,vintage\nSolenne,Rivetto,2019\n")
    set_up = f"winecellar manage migrate -v 0; winecellar manage import_wines {tmp_path}/wines.csv; winecellar serve"
    with terminal(set_up, code=ROOT, home=home, port=port):
        wait_until(lambda: "Solenne" in read_wines_page(port), what="the wine is listed")

    section = (ROOT / "docs/hosting/upgrade.md").read_text().partition("\n## Go back\n")[2].partition("\n## ")[0]
    install, commands = re.findall(r"```sh\n(.*?)```", section, re.DOTALL)
    assert install.startswith(". .venv/bin/activate\n")  # or pip would install it into another Python
    assert f"@{PREVIOUS_RELEASE}'" in install  # `old` has the code that it would install
    with terminal(commands, code=old, home=home, port=port):
        assert "Solenne" in read_wines_page(port)
