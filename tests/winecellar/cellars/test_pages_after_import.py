"""A cellar's pages are quick right after an import, before autovacuum has looked at the tables."""

import pytest

from jobs.testing import published, run_pending
from tests.helpers import rows_read
from tests.helpers.cellars.cast import SLOT, cellar
from winecellar.cellars.importing.apply.services import apply_import
from winecellar.cellars.importing.apply.tasks import MANY_ROWS
from winecellar.cellars.importing.preview.services import preview_file

pytestmark = pytest.mark.django_db
TABLES = ["cellars_bottle", "cellars_consumption", "cellars_rowfacts"]


def import_rows(count):
    rows = "".join(f"House red,2016,1,B{number}\n" for number in range(count))
    content = f"Wine,Vintage,Bottles,Bin\n{rows}".encode()
    preview = preview_file(cellar=cellar(), file_name="cellar.csv", content=content, now=SLOT)
    apply_import(cellar=cellar(), import_id=preview.pk, now=SLOT)


@pytest.mark.slow
def test_no_page_compares_all_imported_rows_with_each_other(client):
    import_rows(MANY_ROWS)
    rows_read.believe_empty(TABLES)
    run_pending("tasks-default")
    client.force_login(cellar().owner)
    with rows_read.counting_rows() as counts:
        for page in ("/", "/cellar", "/cellar/value", "/cellar/drink-next"):
            assert client.get(page).status_code == 200
    assert MANY_ROWS <= max(counts.values()) < MANY_ROWS**2 / 4


def test_a_small_import_enqueues_nothing():
    import_rows(3)
    assert not published()
