"""The work for a first list grows in line with its rows, although Postgres does not know yet that they exist."""

from uuid import uuid4

import pytest

from pricing.catalogues.readers.rows import RawRow
from pricing.catalogues.rows import staging
from pricing.corrections import families
from pricing.models import Listing, Wine
from tests.helpers import rows_read
from tests.helpers.cast import merchant

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
ROWS = 100


def test_looking_for_gone_lots_does_not_read_the_file_for_each_listing():
    shop, table = merchant(), f"{staging.PREFIX}1_{uuid4().hex}"
    ids = [f"sku-{number}" for number in range(ROWS)]
    empty_row = RawRow._make([0, *[""] * (len(RawRow._fields) - 1)])
    staging.create(table)
    staging.copy_rows(table, [(n, empty_row._replace(source_id=each)) for n, each in enumerate(ids, 1)])
    staging.finish(table)
    Listing.objects.bulk_create(Listing(merchant=shop, source_id=each, in_file=True) for each in ids)
    rows_read.believe_empty(["pricing_listing"])
    with rows_read.counting_rows() as counts:
        assert staging.find_gone_lots(table, shop.pk, is_read_anew=False) == []
    assert ROWS <= max(counts.values()) < ROWS**2 / 4


def test_locking_a_family_reads_no_other_wines():
    wines = (Wine(id=f"wn_{number}", name="Lestage", family_id=uuid4()) for number in range(20 * ROWS))
    Wine.objects.bulk_create(wines)
    rows_read.analyze(["pricing_wine"])
    with rows_read.counting_rows() as counts:
        families.lock_families(["wn_1"])
    assert max(counts.values()) < ROWS
