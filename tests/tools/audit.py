"""Audits all pinned packages, since a site can install each file of pins: `make audit`.

Writes an SBOM (CycloneDX) of requirements.txt, warns about outdated pins, and fails on known vulnerabilities. Without a
network the last two are skipped with a message.
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tests import ROOT
from tests.tools import pins

BIN = Path(sys.executable).parent
SECONDS = 180
# Error messages of pip-audit without a valid response from the vulnerability database.
UNREACHABLE = ("ConnectionError", "Could not connect", "ServiceError", "HTTPError", "JSONDecodeError", "Max retries")


class NoDatabaseError(Exception):
    """The vulnerability database cannot be asked. The message says why."""


def write_sbom(to: Path) -> None:
    to.parent.mkdir(parents=True, exist_ok=True)
    deployed = ROOT / pins.DEPLOYED
    command = [BIN / "cyclonedx-py", "requirements", deployed, "--output-reproducible", "--of", "JSON", "-o", to]
    subprocess.run(command, check=True, capture_output=True)


def group_pins() -> list[dict[str, str]]:
    """Returns each pinned version once, also those for other platforms. pip-audit takes one for each name at a time."""
    versions: dict[str, set[str]] = {}
    for name in pins.FILES:
        for pin in pins.PIN.finditer((ROOT / name).read_text()):
            versions.setdefault(pin["name"], set()).add(pin["version"])

    groups: dict[int, dict[str, str]] = {}
    for package, of_package in versions.items():
        for place, version in enumerate(sorted(of_package)):
            groups.setdefault(place, {})[package] = version
    return list(groups.values())


def look_up(versions: dict[str, str]) -> list[dict[str, Any]]:
    """Returns pip-audit's entry for each package. Raises NoDatabaseError."""
    with TemporaryDirectory() as folder:
        listed = Path(folder) / "pins.txt"
        listed.write_text("".join(f"{name}=={version}\n" for name, version in versions.items()))
        command = [BIN / "pip-audit", "--no-deps", "--disable-pip", "-r", listed, "--progress-spinner", "off"]
        command += ["--timeout", "15", "--format", "json"]
        try:
            done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=SECONDS)
        except subprocess.TimeoutExpired:
            raise NoDatabaseError("it does not answer") from None

    try:
        packages: list[dict[str, Any]] = json.loads(done.stdout)["dependencies"]
    except json.JSONDecodeError:
        if any(word in done.stderr for word in UNREACHABLE):
            raise NoDatabaseError(done.stderr.strip().splitlines()[-1][:100]) from None
        raise SystemExit(done.stderr) from None
    if all("skip_reason" in package for package in packages):
        raise NoDatabaseError("the package index is a mirror without it")
    return packages


def audit() -> int:
    """Prints the known vulnerabilities, and returns the exit status."""
    packages = []
    try:
        for versions in group_pins():
            packages += look_up(versions)
    except NoDatabaseError as error:
        print(f"audit: skipped, the vulnerability database cannot be asked: {error}")
        return 0

    count = 0
    for package in packages:
        for vulnerability in package.get("vulns", []):
            fixed_in = ", ".join(vulnerability["fix_versions"]) or "no version yet"
            print(f"{package['name']} {package['version']}: {vulnerability['id']}, fixed in {fixed_in}")
            count += 1
    print(f"audit: {count} known vulnerabilities in {len(packages)} packages")
    return 1 if count else 0


def warn_about_old_pins() -> None:
    """Prints what `make requirements` would upgrade."""
    try:
        outdated = pins.outdated()
    except subprocess.CalledProcessError as error:
        print(f"pins: not compared with the newest versions: {error.stderr.decode().strip().splitlines()[0]}")
        return
    for line in outdated:
        print(f"warning: outdated: {line}")
    print(f"pins: {len(outdated)} outdated{'; run make requirements' if outdated else ''}")


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.tools.audit", description=__doc__.split("\n")[0])
    parser.add_argument("--to", type=Path, default=ROOT / "var" / "sbom.cdx.json")
    parser.add_argument("--sbom-only", action="store_true")
    options = parser.parse_args()
    write_sbom(options.to)
    print(f"sbom: {options.to}")
    if options.sbom_only:
        return 0
    warn_about_old_pins()
    return audit()


if __name__ == "__main__":
    sys.exit(main())
