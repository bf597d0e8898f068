"""Each page of a preview reads the file again, and says so if that passes a limit."""

import pytest

from tests.helpers.cellars.pages import post, upload
from winecellar.cellars.models import Bottle, Import


@pytest.mark.slow
@pytest.mark.parametrize("step", ["columns", "compare", "apply"])
def test_a_file_that_passes_a_limit_after_its_preview_is_refused(alice, settings, step):
    upload(alice, b"Wine,Qty\nMusar,4\n")
    settings.CELLAR_MAX_TEXT_BYTES = 10

    page = post(alice, f"/cellar/imports/{Import.objects.get().pk}/{step}")

    assert "The file has more than 10 bytes." in page.words
    assert not Bottle.objects.exists()
