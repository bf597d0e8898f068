"""Runs the commands of docs/hosting/server.md as written, from an empty Debian machine to the first alert email.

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

from jobs.default_settings import INCIDENT_CLOSES_AFTER
from tests.helpers.processes.running import children
from tests.helpers.time_limits import WAIT_TIMEOUT
from tests.helpers.waiting import wait_until
from tests.released import PREVIOUS_RELEASE
from winecellar.embedded_postgres import ROOT, data_folder

PAGE = ROOT / "docs/hosting/server.md"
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


# Sends one price after the other until /root/stop exists, each until it is accepted. Prints the answers.
MERCHANT = """
for ((n = 0; ; n++)); do
  [ ! -e /root/stop ] || break
  price="{\\"wine_id\\": \\"$WINE\\", \\"price\\": \\"$((170 + n % 9))\\", \\"currency\\": \\"USD\\", \\"occurred_at\\": \\"$(date -u +%FT%T.%6NZ)\\"}"
  until curl -s --fail "https://$DOMAIN/feeds/v1/price-changes" -H "Authorization: Bearer $KEY" \\
    -H "Idempotency-Key: $n" -H "Content-Type: application/json" -d "$price"; do sleep 0.3; done
  sleep 0.1
done > /root/answers 2>&1
touch /root/stopped
"""  # noqa: E501


def blocks(page: str) -> dict[str, list[str]]:
    """Returns the blocks of commands of each section that has some."""
    found = {}
    for section in page.split("\n## ")[1:]:
        heading, _, text = section.partition("\n")
        if commands := re.findall(r"```sh\n(.*?)```", text, re.DOTALL):
            found[heading] = commands
    return found


def sections(page: str = "") -> dict[str, str]:
    return {heading: "".join(commands) for heading, commands in blocks(page or PAGE.read_text()).items()}


def git(*arguments: str) -> str:
    return subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True, check=False).stdout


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
        if released := git("show", f"{PREVIOUS_RELEASE}:requirements.txt"):
            subprocess.run([*download, "-r", "/dev/stdin"], input=released, text=True, check=True)
        (self.root / "wheels").mkdir()
        (self.root / "etc/pip.conf").write_text("[global]\nno-index = true\nfind-links = /wheels\n")
        shutil.copy(ROOT / "tests/debian/systemctl.py", self.root / "usr/local/bin/systemctl")
        (self.root / "usr/local/bin/systemctl").chmod(0o755)
        (self.root / "usr/local/bin/journalctl").write_text('#!/bin/sh\ncat "/var/log/$2.service.log"\n')
        (self.root / "usr/local/bin/journalctl").chmod(0o755)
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

    def run_on_own_computer(self, commands: str) -> None:
        with_ssh = {"PATH": f"{self.ssh}:{os.environ['PATH']}"}
        subprocess.run(["bash", "-euo", "pipefail", "-c", commands], cwd=ROOT, env=with_ssh, check=True)

    def install(self, steps: dict[str, str], revision: str) -> str:
        """Follows the numbered steps but the last, which sends a price. Returns their output."""
        copy, packages, *others, _ = (commands for heading, commands in steps.items() if heading[0].isdigit())
        self.run_on_own_computer(copy.replace(" HEAD ", f" {revision} "))
        self.run(packages, network=True)
        self.run("pg_ctlcluster $(pg_lsclusters --no-header | cut -d ' ' -f 1,2) start")  # Debian does it at once
        shown = ""
        for commands in others:
            shown += self.run(commands)
            if "Caddyfile" in commands:
                wait_until((self.root / CADDYS_AUTHORITY[1:]).exists, what="Caddy creates its authority")
                self.run(f"install -m 0644 {CADDYS_AUTHORITY} {AUTHORITY}")
        return shown

    def ask(self, sql: str) -> list[str]:
        return self.run(f'(cd / && runuser -u postgres -- psql -qAtc "{sql}" winecellar)').split()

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


@pytest.mark.own_django
@pytest.mark.soak(minutes=6)
@pytest.mark.processes
def test_the_page_leads_from_an_empty_machine_to_an_alert_email_and_a_restore(machine: Machine) -> None:
    steps = sections()
    shown = machine.install(steps, "HEAD")
    assert re.search(rf"^https://{DOMAIN}/setup#[0-9a-f]+$", shown, re.MULTILINE)
    # What the page says about the browser.
    (address,) = re.findall(rf"https://{DOMAIN}/wines/wn_\w+", shown)
    machine.run(f"{BROWSER} get {address}; send {address} --data target=160 --data email={EMAIL} {address}/alert")
    (link,) = set(re.findall(rf"https://{DOMAIN}/alerts/activate/[^\s\"<]+", machine.find_email("Activate your alert")))
    assert "Alert created" in machine.run(f"{BROWSER} get '{link}'; send '{link}' '{link}'; cat /root/page")
    send_price = re.sub(r"wn_\w+", address.rpartition("/")[2], steps["11. Send a price"])
    assert '"accepted": 1' in machine.run(send_price)
    assert EMAIL in machine.find_email("is $154.00 at My wine shop")

    assert "The backup restores: 1 account, 1 alert, 1 wine, 1 offer." in machine.run(steps["Backup"])
    machine.run("winecellar manage run_job backup")
    machine.ask("DELETE FROM pricing_offer")
    assert "Restored" in machine.run(steps["Restore"])
    assert machine.ask("SELECT price_usd FROM pricing_offer") == ["154.00"]
    assert machine.ask("SELECT DISTINCT outcome FROM jobs_run WHERE job = 'backup'") == ["ran"]
    # The backup has a worker's last heartbeat. If the restore was slow, that opens an incident, which has to close.
    wait_until(lambda: all("no-worker" in line for line in problems(machine)), what=f"an end of {problems(machine)}")
    seconds_to_close = INCIDENT_CLOSES_AFTER.total_seconds() + WAIT_TIMEOUT
    wait_until(lambda: not problems(machine), seconds=seconds_to_close, what="the incident no-worker closes")
    assert re.search(r"ok +statistics", machine.run("winecellar manage doctor"))


@pytest.mark.own_django
@pytest.mark.soak(minutes=6)
@pytest.mark.processes
def test_the_upgrade_from_the_last_release_loses_no_price_and_leaves_no_old_file(machine: Machine) -> None:
    released = sections(git("show", f"{PREVIOUS_RELEASE}:docs/hosting/server.md"))
    machine.install(released, PREVIOUS_RELEASE)
    machine.run(f"WINE={machine.ask('SELECT id FROM pricing_wine')[0]}")
    machine.run(f"({MERCHANT}) < /dev/null > /dev/null 2>&1 &")

    def accepted() -> list[str]:
        return re.findall(r'"event_ids": \["([^"]+)"', machine.run("touch /root/answers; cat /root/answers"))

    def send_more() -> None:
        goal = len(accepted()) + 10
        wait_until(lambda: len(accepted()) >= goal, what="more prices are accepted")

    copy, *on_server = blocks(PAGE.read_text())["Upgrade"]
    send_more()
    machine.run_on_own_computer(copy)
    for commands in on_server:
        machine.run(commands.replace("winecellar manage doctor", ""))
        send_more()
    machine.run("touch /root/stop")
    wait_until((machine.root / "root/stopped").exists, what="the merchant stops")
    history = "SELECT event_id FROM pricing_pricehistory WHERE price_usd > 160"
    wait_until(lambda: sorted(machine.ask(history)) == sorted(accepted()), what="each price is in the history once")

    generated = "-name .venv -prune -o -name __pycache__ -prune -o -path ./staticfiles -prune"
    files = machine.run(f"cd /srv/winecellar; find . {generated} -o -not -type d -printf '%P\\n'").splitlines()
    assert set(files) - set(git("ls-tree", "-r", "-z", "--name-only", "HEAD").split("\0")) == set()
    assert machine.run("ls /srv").split() == ["winecellar"]
    machine.run("winecellar manage run_job backup")
    wait_until(lambda: not problems(machine), what=f"the doctor is content: {problems(machine)}")


def problems(machine: Machine) -> list[str]:
    return re.findall(r"^ (?:warn|FAIL) .*", machine.run("winecellar manage doctor || true"), re.MULTILINE)


def test_the_steps_are_numbered_in_order_and_name_each_value_once() -> None:
    numbered = [heading for heading in sections() if heading[0].isdigit()]
    assert [heading.partition(".")[0] for heading in numbered] == [str(n + 1) for n in range(len(numbered))]
    assert {"Backup", "Restore", "Upgrade"} <= set(sections())
    assert all(PAGE.read_text().count(value) == 1 for value in VALUES)


@pytest.mark.own_django
@pytest.mark.soak(minutes=6)
@pytest.mark.processes
def test_the_container_image_is_built_and_runs() -> None:
    if os.geteuid() or not all(map(shutil.which, ("buildah", "debootstrap", "unshare", "pg_createcluster"))):
        pytest.skip("needs root, buildah, debootstrap and Debian's Postgres")
    done = subprocess.run([ROOT / "tests/debian/image.sh"], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    assert "backs up Postgres 18" in done.stdout
