#!/usr/bin/python3
"""Stands in for systemctl where no systemd runs. Starts what a unit says, as its user and with its environment.

Knows only what the units of docs/hosting/server.md use, and none of systemd's restrictions. systemd itself checks
those in tests/winecellar/deployment/test_units.py.
"""

import os
import pwd
import re
import shlex
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

FOLDERS = (Path("/etc/systemd/system"), Path("/lib/systemd/system"))


def read(name):
    text = next(folder / name for folder in FOLDERS if (folder / name).exists()).read_text()
    found = {}
    for key, value in re.findall(r"^(\w+)=(.*)$", text, re.MULTILINE):
        found.setdefault(key, []).append(value)
    return found


def is_running(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


def start(name):
    unit = read(name)
    if "ExecStart" not in unit:
        return  # a timer
    user = pwd.getpwnam(unit["User"][0])
    environment = {"PATH": os.environ["PATH"], "HOME": user.pw_dir, "NOTIFY_SOCKET": f"/run/{name}.notify"}
    for file in unit.get("EnvironmentFile", []):
        for line in Path(file).read_text().splitlines():
            key, _, value = line.partition("=")
            environment[key] = "".join(shlex.split(value))
    for folder in unit.get("StateDirectory", []):
        Path("/var/lib", folder).mkdir(exist_ok=True)
        os.chown(Path("/var/lib", folder), user.pw_uid, user.pw_gid)
    Path(environment["NOTIFY_SOCKET"]).unlink(missing_ok=True)
    ready = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    ready.bind(environment["NOTIFY_SOCKET"])
    Path(environment["NOTIFY_SOCKET"]).chmod(0o666)
    with Path(f"/var/log/{name}.log").open("ab") as log:
        process = subprocess.Popen(
            shlex.split(unit["ExecStart"][0]),
            cwd=unit.get("WorkingDirectory", ["/"])[0],
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            user=user.pw_uid,
            group=user.pw_gid,
            extra_groups=[],
            start_new_session=True,
        )
    if unit["Type"] == ["oneshot"]:
        sys.exit(process.wait())
    Path(f"/run/{name}.pid").write_text(str(process.pid))
    ready.settimeout(1)
    while process.poll() is None:
        try:
            if b"READY=1" in ready.recv(4096):
                return
        except TimeoutError:
            continue
    sys.exit(f"{name} ended: {Path(f'/var/log/{name}.log').read_text()[-4000:]}")


def stop(name):
    file = Path(f"/run/{name}.pid")
    if file.exists():
        pid = int(file.read_text())
        if is_running(pid):
            os.kill(pid, signal.SIGTERM)
        while is_running(pid):
            time.sleep(0.05)
        file.unlink()


def main(action, *names):
    for name in names:
        if name == "--now":
            continue
        unit = name if "." in name else f"{name}.service"
        if action in ("stop", "restart"):
            stop(unit)
        if action in ("start", "restart", "enable"):
            start(unit)


main(*sys.argv[1:])
