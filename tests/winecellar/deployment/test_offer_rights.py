"""The previous release uses the partitions of offers by their own names, so their rights must stay."""

# Remove after 0.15.0: 0.14.0 reads the partitions.

import os
import subprocess
import sys
from pathlib import Path

import pytest
from django.db import connection

from tests.helpers import databases
from tests.helpers.cast import merchant, wine
from tests.helpers.deployment.roles import PREFIX, As
from tests.helpers.jobs.queue import rows
from tests.released import unpack_previous_release
from winecellar.deployment.database_roles import Role

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
ADD_OFFER = """
INSERT INTO {table} (wine_id, merchant_id, terms, price_usd, occurred_at, seen_at, event_id)
VALUES (%s, %s, %s, 100, now(), now(), 'evt_1') RETURNING terms
"""


def assert_both_partitions_are_usable(acting: As) -> None:
    ids = (wine().pk, merchant().pk)
    for table, terms in (("pricing_offer", ""), ("pricing_specialoffer", "in_bond")):
        with acting(Role.WEB):
            assert rows(ADD_OFFER.format(table=table), *ids, terms) == [(terms,)]
        with acting(Role.READ):
            assert rows(f"SELECT terms FROM {table}") == [(terms,)]


def test_the_roles_can_use_both_partitions(acting: As) -> None:
    assert_both_partitions_are_usable(acting)


@pytest.mark.soak
def test_migrate_of_the_previous_release_leaves_those_rights(acting: As, tmp_path: Path) -> None:
    old = unpack_previous_release(tmp_path)
    site = {"DATABASE_URL": databases.url(connection.settings_dict["NAME"]), "DATABASE_ROLES": PREFIX}
    subprocess.run([sys.executable, "manage.py", "migrate"], cwd=old, env=os.environ | site, check=True)
    assert_both_partitions_are_usable(acting)
