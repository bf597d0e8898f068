"""Runs the commands of docs/server.md as they are written, from an empty Debian machine to the first alert email.

The machine is a minimal Debian in namespaces of its own, without systemd (systemctl.py). Only the step that installs
Debian's packages has a network. Caddy signs the certificate itself, as it does for every name below “localhost”.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from tempfile import mkdtemp

import pytest

from tests.processes.conftest import children, wait_until
from winecellar.embedded_postgres import ROOT, data_folder

PAGE = ROOT / "docs" / "server.md"
DOMAIN, EMAIL = "cellar.localhost", "nora@cellar.localhost"
SMTP_PORT, MAILBOX_PORT = 2525, 8025
# The reader's own values, and what the test says instead.
VALUES = {
    "DOMAIN=cellar.example": f"DOMAIN={DOMAIN}",
    "EMAIL=you@cellar.example": f"EMAIL={EMAIL}",
    "smtp+tls://user:password@mail.example:587": f"smtp://127.0.0.1:{SMTP_PORT}",
}
CADDYS_AUTHORITY = "/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt"
AUTHORITY = "/etc/ssl/caddy.crt"  # a copy that everybody may read
# What a browser does with the form on the last page.
BROWSER = """
get() { curl -sS --fail --location --cookie /root/jar --cookie-jar /root/jar "$@" > /root/page; }
token() { grep -o 'csrfmiddlewaretoken" value="[^"]*' /root/page | head -n 1 | cut -d '"' -f 3; }
send() { get --referer "$1" --data-urlencode "csrfmiddlewaretoken=$(token)" "${@:2}"; }
"""
# The first process: it has its own mounts, process ids and network, and collects ended processes.
INIT = """
mount --make-rprivate / && mount --bind "$1" "$1" && mount -t proc proc "$1/proc" && mount --rbind /dev "$1/dev"
mount --bind "$2" "$1/wheels"
ip link set lo up && echo 0 > /proc/sys/net/ipv4/ip_unprivileged_port_start
exec chroot "$1" bash -c 'echo ready; while :; do sleep 1; done'
"""


def sections() -> dict[str, str]:
    """Returns the commands of each section that has some."""
    found = {}
    for section in PAGE.read_text().split("\n## ")[1:]:
        heading, _, text = section.partition("\n")
        if blocks := re.findall(r"```sh\n(.*?)```", text, re.DOTALL):
            found[heading] = "".join(blocks)
    return found


class Machine:
    def __init__(self, folder: Path) -> None:
        self.root, self.mail, wheels = folder / "root", folder / "mail.jsonl", folder / "wheels"
        base = data_folder() / "debian.tar"
        if not base.exists():
            subprocess.run([ROOT / "tests" / "debian" / "base.sh", base], check=True)
        self.root.mkdir()
        subprocess.run(["tar", "--extract", "--file", base, "--directory", self.root], check=True)
        # pip's settings are those of this machine, which may know another way to the packages.
        download = [sys.executable, "-m", "pip", "download", "-qq", "--require-hashes", "-d", wheels]
        subprocess.run([*download, "-r", ROOT / "requirements.txt"], check=True)
        (self.root / "wheels").mkdir()
        (self.root / "etc/pip.conf").write_text("[global]\nno-index = true\nfind-links = /wheels\n")
        shutil.copy(ROOT / "tests/debian/systemctl.py", self.root / "usr/local/bin/systemctl")
        (self.root / "usr/local/bin/systemctl").chmod(0o755)
        (self.root / "usr/sbin/policy-rc.d").write_text("#!/bin/sh\nexit 101\n")  # systemctl starts the services
        (self.root / "usr/sbin/policy-rc.d").chmod(0o755)
        (self.root / "etc/hosts").write_text(f"127.0.0.1 localhost {DOMAIN}\n")
        shutil.copy("/etc/resolv.conf", self.root / "etc/resolv.conf")
        (self.root / "root/state").touch()
        self.ssh = folder / "bin"
        self.ssh.mkdir()
        unshare = ["unshare", "--mount", "--pid", "--net", "--fork", "--kill-child", "bash", "-euc", INIT, "init"]
        self.init = subprocess.Popen([*unshare, self.root, wheels], stdout=subprocess.PIPE)
        assert self.init.stdout and self.init.stdout.readline() == b"ready\n"
        (self.pid,) = children(self.init)
        (self.ssh / "ssh").write_text(f'#!/bin/sh\nshift\nexec {" ".join(self.enter())} sh -c "$*"\n')
        (self.ssh / "ssh").chmod(0o755)

    def enter(self, *, network: bool = False) -> list[str]:
        own = [] if network else ["--net"]
        return ["nsenter", f"--target={self.pid}", "--mount", "--pid", *own, "--root", "--wd", "--"]

    def run(self, commands: str, *, network: bool = False) -> str:
        """Runs commands as in one terminal session: it keeps variables and the folder."""
        for theirs, ours in VALUES.items():
            commands = commands.replace(theirs, ours)
        script = f"set -euo pipefail -a\n. /root/state\ncd $PWD\n{commands}\nexport -p > /root/state\n"
        environment = {
            **{"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C.UTF-8"},
            **{"HOME": "/root", "PWD": "/root", "DEBIAN_FRONTEND": "noninteractive"},
            **{"CURL_CA_BUNDLE": AUTHORITY, "SSL_CERT_FILE": AUTHORITY},
        }
        done = subprocess.run(
            [*self.enter(network=network), "bash", "-c", script],
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        assert done.returncode == 0, f"{commands}\n{done.stdout}\n{self.log()}"
        return done.stdout

    def log(self) -> str:
        return "\n".join(path.read_text()[-3000:] for path in (self.root / "var/log").glob("*.service.log"))

    def start_mail_server(self) -> subprocess.Popen[bytes]:
        ports = ["--smtp-port", str(SMTP_PORT), "--web-port", str(MAILBOX_PORT)]
        command = [sys.executable, "-m", "winecellar.demo.stubs.mail_server", *ports, "--log", str(self.mail)]
        return subprocess.Popen(["nsenter", f"--target={self.pid}", "--net", "--", *command], cwd=ROOT)

    def find_email(self, subject: str) -> str:
        """Waits for an email whose subject contains this, and returns its page in the mailbox."""

        def find() -> int | None:
            rows = [json.loads(line) for line in self.mail.read_text().splitlines()] if self.mail.exists() else []
            return next((number for number, row in enumerate(rows, 1) if subject in row["subject"]), None)

        number = wait_until(find, what=f"an email about “{subject}” arrives")
        return self.run(f"curl -sS http://127.0.0.1:{MAILBOX_PORT}/mail/{number}")


@pytest.fixture
def machine() -> Iterator[Machine]:
    if os.geteuid() or not all(map(shutil.which, ("debootstrap", "unshare", "nsenter", "ip"))):
        pytest.skip("needs root, debootstrap, util-linux and iproute2")
    folder = Path(mkdtemp(prefix="winecellar-server-"))
    made = Machine(folder)
    mail = made.start_mail_server()
    yield made
    mail.terminate()
    mail.wait()
    made.init.kill()  # with all processes in it
    made.init.wait()
    shutil.rmtree(folder)


@pytest.mark.soak
@pytest.mark.processes
def test_the_page_leads_from_an_empty_machine_to_an_alert_email_a_restore_and_an_upgrade(machine: Machine) -> None:
    steps = sections()
    with_ssh = {"PATH": f"{machine.ssh}:{os.environ['PATH']}"}
    subprocess.run(["bash", "-euo", "pipefail", "-c", steps["1. Copy the code"]], cwd=ROOT, env=with_ssh, check=True)
    machine.run(steps["2. Install Debian's packages"], network=True)
    machine.run("pg_ctlcluster $(pg_lsclusters --no-header | cut -d ' ' -f 1,2) start")  # Debian does it at once
    shown = ""
    for heading, commands in steps.items():
        if heading[0] in "3456789":
            shown = machine.run(commands)
        if heading[0] == "8":
            wait_until((machine.root / CADDYS_AUTHORITY[1:]).exists, what="Caddy creates its authority")
            machine.run(f"install -m 0644 {CADDYS_AUTHORITY} {AUTHORITY}")
    # What the page says about the browser.
    (address,) = re.findall(rf"https://{DOMAIN}/wines/wn_\w+", shown)
    machine.run(f"{BROWSER} get {address}; send {address} --data target=160 --data email={EMAIL} {address}/alert")
    (link,) = set(re.findall(rf"https://{DOMAIN}/alerts/activate/[^\s\"<]+", machine.find_email("Activate your alert")))
    assert "Alert created" in machine.run(f"{BROWSER} get '{link}'; send '{link}' '{link}'; cat /root/page")
    assert '"accepted": 1' in machine.run(steps["10. Send a price"])
    assert EMAIL in machine.find_email("is $154.00 at My wine shop")

    assert ".dump" in machine.run(steps["Backup"])
    machine.run("runuser -u postgres -- psql -qc 'DELETE FROM pricing_offer' winecellar")
    assert "Restored" in machine.run(steps["Restore"])
    assert "154.00" in machine.run("runuser -u postgres -- psql -Atc 'SELECT price_usd FROM pricing_offer' winecellar")
    machine.run(steps["Upgrade"].replace("winecellar manage doctor", ""))
    wait_until(lambda: not problems(machine), what=f"the doctor is content: {problems(machine)}")


def problems(machine: Machine) -> list[str]:
    return re.findall(r"^ (?:warn|FAIL) .*", machine.run("winecellar manage doctor || true"), re.MULTILINE)


def test_the_steps_are_numbered_in_order_and_name_each_value_once() -> None:
    numbered = [heading for heading in sections() if heading[0].isdigit()]
    assert [heading.partition(".")[0] for heading in numbered] == [str(n + 1) for n in range(len(numbered))]
    assert {"Backup", "Restore", "Upgrade"} <= set(sections())
    assert all(PAGE.read_text().count(value) == 1 for value in VALUES)


@pytest.mark.soak
@pytest.mark.processes
def test_the_container_image_is_built_and_runs() -> None:
    if os.geteuid() or not all(map(shutil.which, ("buildah", "debootstrap", "unshare", "pg_createcluster"))):
        pytest.skip("needs root, buildah, debootstrap and Debian's Postgres")
    done = subprocess.run([ROOT / "tests/debian/image.sh"], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    assert "stops cleanly" in done.stdout
