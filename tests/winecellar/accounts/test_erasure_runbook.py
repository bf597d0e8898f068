"""The runbook's commands erase again whom a restored backup has brought back, whichever unit wrote the log."""

import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from django.conf import settings

from tests.helpers.cast import person
from tests.helpers.feeds.server import database_url
from winecellar.accounts.models import User

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.skipif(not shutil.which("jq"), reason="needs jq")]
RUNBOOK = settings.BASE_DIR / "docs/runbooks/gdpr-erasure.md"
# Prints the log only if `-u` matches the unit that wrote it, as journalctl does.
JOURNALCTL = """
journalctl() { while [ "$1" != -u ]; do shift; done; case $UNIT.service in $2 | $2.service) cat journal ;; esac; }
"""


@pytest.mark.cases(1)
@pytest.mark.expensive
@pytest.mark.parametrize("unit", ["winecellar", "winecellar-web"])
def test_the_commands_erase_the_accounts_that_the_log_names(unit: str, tmp_path: Path) -> None:
    assert (settings.BASE_DIR / f"deploy/systemd/{unit}.service").exists()
    erased, kept = person("alice"), person("bob")
    lines = [
        "Started winecellar.service.",
        f'{{"user": {erased.pk}, "event": "account.erased", "level": "info"}}',
        f'{{"user": {kept.pk}, "event": "account.signed_in", "level": "info"}}',
        "404",
    ]
    (tmp_path / "journal").write_text("\n".join(lines))
    commands, in_containers = re.findall(r"```sh\n(.*?)```", RUNBOOK.read_text(), re.DOTALL)
    assert in_containers.splitlines()[1] == commands.splitlines()[1], "both read the log alike"
    manage = shlex.join([sys.executable, str(settings.BASE_DIR / "manage.py")])
    environment = {**os.environ, "DATABASE_URL": database_url(), "UNIT": unit, "T": "2100-01-01 00:00:00"}
    script = JOURNALCTL + commands.replace("manage.py", manage)
    subprocess.run(["bash", "-eo", "pipefail", "-c", script], cwd=tmp_path, env=environment, check=True)
    assert list(User.objects.all()) == [kept]
