"""Indents the HTML templates with DjHTML and checks their lines: `make format`, and with --check `make check`.

DjHTML changes only the start of a line, so it cannot add a space that people see. For the same reason it breaks no
lines: that is left to the author. Plain-text templates are left alone, since all their white space is sent.
"""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from tests import ROOT

DJHTML = Path(sys.executable).with_name("djhtml")
APPS = ("alerts", "jobs", "pricing", "winecellar")
MAX_LINE_LENGTH = 120
BLOCK_ELEMENT = re.compile(
    r"<(caption|d[dlt]|details|div|fieldset|figure|form|h[1-6]|li|nav|[ou]l|option|p|section|summary"
    r"|table|tbody|thead|t[dhr])\b"
)
BRANCH_BESIDE_BLOCK_ELEMENT = re.compile(r"\{% (if|elif|else|for|empty)\b[^%]*%\}\s*" + BLOCK_ELEMENT.pattern)
SINGLE_TAG = re.compile(r"\s*\{%[^%]*%\}")  # Django cannot read a tag that spans lines


def find_faults(template: str) -> Iterator[str]:
    for number, line in enumerate(template.splitlines(), 1):
        if len(line) > MAX_LINE_LENGTH and not SINGLE_TAG.fullmatch(line):
            yield f"{number}: Break this line. It has more than {MAX_LINE_LENGTH} characters."
        if len(BLOCK_ELEMENT.findall(line)) > 1 or BRANCH_BESIDE_BLOCK_ELEMENT.search(line):
            yield f"{number}: Give each block element a line of its own."


def main(arguments: list[str]) -> int:
    paths = sorted(path for app in APPS for path in (ROOT / app).glob("**/templates/**/*.html"))
    indented = subprocess.run([DJHTML, "--tabwidth=2", *arguments, *paths], check=False)
    faults = [f"{path.relative_to(ROOT)}:{fault}" for path in paths for fault in find_faults(path.read_text())]
    for fault in faults:
        print(fault)
    return 1 if faults else indented.returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
