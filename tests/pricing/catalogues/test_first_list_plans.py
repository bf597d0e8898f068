"""The work for a first list grows in line with its rows."""

from uuid import uuid4

import pytest

from pricing.catalogues.readers.rows import RawRow
from pricing.catalogues.rows import staging
from pricing.corrections import families
from pricing.listings.identifying.same_rows import DERIVED_ID_PREFIX
from pricing.models import Listing, Wine
from tests.helpers import rows_read
from tests.helpers.cast import merchant

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
ROWS = 100


def test_looking_for_gone_lots_does_not_read_a_file_without_ids_for_each_listing():
    shop, table = merchant(), f"{staging.PREFIX}1_{uuid4().hex}"
    ids = [f"{DERIVED_ID_PREFIX}{number}" for number in range(ROWS)]
    empty_row = RawRow._make([0, *[""] * (len(RawRow._fields) - 1)])
    staging.create(table)
    staging.copy_rows(table, [(n, empty_row._replace(source_id=each)) for n, each in enumerate(ids, 1)])
    staging.finish(table)
    wines = Wine.objects.bulk_create(Wine(id=f"wn_{number}", name="Lestage") for number in range(ROWS))
    Listing.objects.bulk_create(
        Listing(merchant=shop, source_id=source_id, wine=wine, matched_by="name", in_file=True)
        for source_id, wine in zip(ids, wines, strict=True)
    )
    rows_read.analyze(["pricing_listing"])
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
