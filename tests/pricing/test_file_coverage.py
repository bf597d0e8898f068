"""What a file covers, by its size, its origin and the operator's answers."""

import pytest

from pricing.file_coverage import FileFacts, decide_coverage
from pricing.import_settings import ImportSettings, Origin

DOWNLOAD = {"origin": Origin.DOWNLOAD, "source": 1, "absent": "withdraw"}
# The merchant's last whole list had 100 rows.
CASES = {
    "the usual size": ({"rows": 97}, {}, "whole"),
    "a first file": ({"rows": 1, "usual_rows": None}, {}, "whole"),
    "just long enough": ({"rows": 66}, {}, "whole"),
    "one row shorter": ({"rows": 65, "repeated_rows": 65}, {}, "unsure"),
    "short by the operator's own share": ({"rows": 79}, {"smallest_share": 80}, "unsure"),
    "the usual size with mostly other rows": ({"rows": 100, "kept_percent": 65}, {}, "unsure"),
    "the usual size with enough of the same rows": ({"rows": 100, "kept_percent": 66}, {}, "whole"),
    "a few changes": ({"rows": 20, "repeated_rows": 1}, {}, "part"),
    "a few rows of which one in ten is unchanged": ({"rows": 20, "repeated_rows": 2}, {}, "unsure"),
    "changes of half the list": ({"rows": 50, "repeated_rows": 0}, {}, "unsure"),
    "only rows without a price": ({"rows": 60, "repeated_rows": 60, "has_price": False}, {}, "part"),
    "short files are the whole list": ({"rows": 5, "repeated_rows": 0}, {"short_files": "whole"}, "whole"),
    "short files are parts": ({"rows": 60, "repeated_rows": 60}, {"short_files": "parts"}, "part"),
    "a full file, although short ones are parts": ({"rows": 99}, {"short_files": "parts"}, "whole"),
    "short, and missing rows are kept": ({"rows": 60, "repeated_rows": 60}, {"absent": "keep"}, "part"),
    "the whole list again, without a sheet": ({"rows": 10, "is_whole_list_again": True}, {}, "whole"),
    "a shop's list": ({"rows": 90}, DOWNLOAD, "whole"),
    "a shop's short list": ({"rows": 10}, DOWNLOAD, "unsure"),
    "a shop's short list, whatever its sent files are": ({"rows": 10}, DOWNLOAD | {"short_files": "whole"}, "unsure"),
    "a shop's short list after a day": ({"rows": 10, "has_come_for_a_day": True}, DOWNLOAD, "whole"),
    "an interrupted download": ({"rows": 100}, {"origin": Origin.INTERRUPTED_DOWNLOAD}, "part"),
    "a followed shop's export": ({"rows": 100}, {"origin": Origin.EXPORT_OF_FOLLOWED_SHOP}, "part"),
    "damaged": ({"rows": 100, "is_damaged": True}, {}, "damaged"),
    "a damaged first file": ({"rows": 9, "usual_rows": None, "is_damaged": True}, {}, "damaged"),
    "late": ({"rows": 100, "is_late": True}, {}, "late"),
    "late and damaged": ({"rows": 9, "is_late": True, "is_damaged": True}, {}, "late"),
}


@pytest.mark.parametrize(("facts", "settings", "coverage"), CASES.values(), ids=CASES)
def test_what_a_file_covers(facts, settings, coverage):
    assert decide_coverage(FileFacts(**{"usual_rows": 100} | facts), ImportSettings(**settings)) == coverage


@pytest.mark.parametrize("origin", Origin)
def test_the_settings_of_a_file_are_stored_whole(origin):
    source = 7 if origin in (Origin.DOWNLOAD, Origin.INTERRUPTED_DOWNLOAD) else None
    settings = ImportSettings(origin=origin, source=source, file={"currency": "GBP"}, is_correction=True, fresh_ids=[])
    assert ImportSettings.from_json(settings.as_json()) == settings
