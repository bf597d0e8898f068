"""The tests run the same, whatever another project has left in the shell."""

import json
import os
import subprocess
import sys

import pytest

from tests import ROOT
from tests.helpers import databases

pytestmark = pytest.mark.slow


def read_variables_of_tests(**shell: str) -> dict[str, str]:
    code = "import json, os, tests.helpers.environment; print(json.dumps(dict(os.environ)))"
    return json.loads(subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, env=os.environ | shell))


def test_the_variables_of_another_project_are_dropped_and_those_of_the_tests_stay():
    others = {
        "ALLOWED_HOSTS": "shop.example",
        "DJANGO_SETTINGS_MODULE": "shop.settings",
        "EMAIL_URL": "smtp://shop.example",
        "SECRET_KEY": "of the shop",
        "WINECELLAR_ENV": "production",
        "WINECELLAR_PG_NAME": "demo",
    }
    ours = {"SUITE": "ci", "PG": "16", "PIP_INDEX_URL": "https://index.example"}
    found = read_variables_of_tests(**others, **ours)
    assert not others.items() & found.items()
    assert ours.items() <= found.items()


def test_a_database_url_keeps_its_server_and_the_variables_of_postgres_but_not_its_database():
    found = read_variables_of_tests(DATABASE_URL=databases.url("shop"), PGPASSWORD="secret")
    assert (found["DATABASE_URL"], found["PGPASSWORD"]) == (databases.url("postgres"), "secret")
