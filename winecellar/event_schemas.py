"""Collects the JSON Schemas of all published events and commands, and releases new versions.

`python -m winecellar.event_schemas` writes new versions to docs/schemas/.
Guarantee: the file of a released version never changes. A changed schema needs a new version.
"""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any

from alerts import events
from pricing import event_schemas as pricing
from winecellar.accounts import events as accounts_events
from winecellar.cellars.photos import events as photos_events
from winecellar.purchases import events as purchases_events

RUN_REDRIVE = "run_redrive"  # from jobs/dead_letters/redrive.py, which needs Django
JOBS = {
    RUN_REDRIVE: pricing.event(
        RUN_REDRIVE,
        "1.1",
        "A command: continue a redrive of dead letters. The message key identifies the redrive.",
        {"redrive_id": pricing.contract("The ID of the redrive.", type="integer", minimum=1)},
    )
}
MESSAGES: dict[str, dict[str, Any]] = {
    **pricing.SCHEMAS,
    **events.SCHEMAS,
    **accounts_events.SCHEMAS,
    **photos_events.SCHEMAS,
    **purchases_events.SCHEMAS,
    **JOBS,
}
RELEASES = Path(__file__).resolve().parent.parent / "docs" / "schemas"


def released(type_: str, folder: Path = RELEASES) -> list[dict[str, Any]]:
    """Returns all released versions of an event's schema, oldest first."""
    found = [json.loads(path.read_text()) for path in (folder / type_).glob("*.json")]
    return sorted(found, key=version_of)


def version_of(schema: dict[str, Any]) -> tuple[int, int]:
    major, minor = schema["x-version"].split(".")
    return int(major), int(minor)


def release(folder: Path = RELEASES) -> list[Path]:
    """Writes new versions and returns their paths. Raises ValueError if a schema changed without a new version."""
    written = []
    for type_, schema in MESSAGES.items():
        path = folder / type_ / f"{schema['x-version']}.json"
        text = json.dumps(schema, indent=2, ensure_ascii=False) + "\n"
        if not path.exists():
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            written.append(path)
        elif path.read_text() != text:
            raise ValueError(f"{type_} {schema['x-version']} is released and differs: give the schema a new version.")
    return written


if __name__ == "__main__":
    try:
        for path in release():
            print(path.relative_to(RELEASES.parent.parent))  # noqa: T201
    except ValueError as error:
        sys.exit(str(error))
