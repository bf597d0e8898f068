"""Pins the dependencies of pyproject.toml, with hashes: `make requirements`. `make audit` uses it to find old pins."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from tests import ROOT

UV = Path(sys.executable).with_name("uv")
TESTED = "requirements/dev.txt"
DEPLOYED = "requirements.txt"
DEMO = "requirements/demo.txt"
LABELS = "requirements-labels.txt"
DJANGO_6 = "requirements/django-6.1.txt"
DEPLOYED_EXTRAS = ["--extra=channels", "--extra=stripe", "--extra=tracing"]
# What each file pins. The first one decides which versions the others take, so that we ship what we test. The extra
# “labels” is in no other file, since some platforms have no wheels for it.
FILES = {
    TESTED: ["pyproject.toml", *DEPLOYED_EXTRAS, "--extra=demo", "--group=dev"],
    DEPLOYED: ["pyproject.toml", *DEPLOYED_EXTRAS],
    DEMO: ["pyproject.toml", "--extra=demo"],
    LABELS: ["pyproject.toml", "--extra=labels"],
    "requirements/uv.txt": ["--group=install"],
    DJANGO_6: ["--group=django-6", "--no-deps"],
}
PIN = re.compile(r"^(?P<name>[A-Za-z0-9._-]+)(?:\[.*?\])?==(?P<version>[^\s;\\]+)", re.MULTILINE)


def compile_pins(name: str, to: Path, *, as_tested: bool = False) -> None:
    """Writes the newest versions that fit together. Raises CalledProcessError, with uv's own words in `stderr`."""
    options = ["--upgrade", "--universal", "--generate-hashes", "--no-strip-extras"]
    options.append(f"--python-version={'3.12' if name == DJANGO_6 else '3.11'}")
    options.append("--fork-strategy=fewest")  # the same Django for every Python
    constraints = ["-c", TESTED] if as_tested else []
    command = [UV, "pip", "compile", "-q", "--no-header", "--no-emit-index-url", *options, *constraints]
    subprocess.run([*command, *FILES[name], "-o", to], cwd=ROOT, check=True, stderr=subprocess.PIPE)


def outdated() -> list[str]:
    """Returns a line for each pin of a site that `main` would raise. Raises CalledProcessError without an index."""
    with TemporaryDirectory() as folder:
        labels, tested = Path(folder) / "labels.txt", Path(folder) / "tested.txt"
        compile_pins(LABELS, labels)
        compile_pins(TESTED, tested)
        new = read_pins(labels) | read_pins(tested)  # a test tool may hold a deployed package back
    old = read_pins(ROOT / LABELS) | read_pins(ROOT / DEMO) | read_pins(ROOT / DEPLOYED)
    return [f"{name} {old[name]} → {version}" for name, version in new.items() if old.get(name, version) != version]


def read_pins(path: Path) -> dict[str, str]:
    return {pin["name"]: pin["version"] for pin in PIN.finditer(path.read_text())}


def main() -> int:
    for name in FILES:
        try:
            compile_pins(name, ROOT / name, as_tested=name not in (TESTED, DJANGO_6))
        except subprocess.CalledProcessError as error:
            print(error.stderr.decode(), file=sys.stderr)
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
