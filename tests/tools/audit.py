"""Audits all pinned packages, since a site can install each file of pins: `make audit`.

Writes an SBOM (CycloneDX) of requirements.txt, warns about outdated pins, and fails on known vulnerabilities. It names
the packages that it cannot look up, for example without a network, but does not fail for them.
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
# Why pip-audit skips a package. A mirror may answer so for all of them.
UNKNOWN_TO_INDEX = "the package index has no data on them"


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
    return packages


def audit() -> int:
    """Prints the known vulnerabilities and the packages that were not looked up. Returns the exit status."""
    vulnerability_count = audited_count = pin_count = 0
    for versions in group_pins():
        audited = _audit_group(versions)
        vulnerability_count += sum(len(package["vulns"]) for package in audited)
        audited_count += len(audited)
        pin_count += len(versions)

    if not audited_count:
        # .ci/steps.sh looks for these words.
        print(f"audit: nothing checked, since none of the {pin_count} packages could be looked up")
        return 0
    print(f"audit: {vulnerability_count} known vulnerabilities in {audited_count} of {pin_count} packages")
    return 1 if vulnerability_count else 0


def _audit_group(versions: dict[str, str]) -> list[dict[str, Any]]:
    """Prints the result for these pins, and returns the entries of those that the database has answered for."""
    try:
        audited = [package for package in look_up(versions) if "skip_reason" not in package]
        reason = UNKNOWN_TO_INDEX
    except NoDatabaseError as error:
        audited = []
        reason = f"the vulnerability database cannot be asked ({error})"

    audited_names = {package["name"] for package in audited}
    skipped = [f"{name} {version}" for name, version in versions.items() if name not in audited_names]
    if skipped:
        print(f"warning: not looked up, since {reason}: {', '.join(skipped)}")

    for package in audited:
        for vulnerability in package["vulns"]:
            fixed_in = ", ".join(vulnerability["fix_versions"]) or "no version yet"
            print(f"{package['name']} {package['version']}: {vulnerability['id']}, fixed in {fixed_in}")
    return audited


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
