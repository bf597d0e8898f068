"""A text may be as long as we can store it. A longer one is cut if it is only a detail, or else rejects its row."""

import pytest

from pricing.catalogues.readers.rows import (
    MAX_CATEGORY_LENGTH,
    MAX_ID_LENGTH,
    MAX_PRODUCER_LENGTH,
    MAX_TEXT_LENGTH,
    MAX_TITLE_LENGTH,
    RawRow,
    limit_category,
    validate,
)

ROW = RawRow(2, "A1", "Barolo 2019")
LONGEST = ROW._replace(
    source_id="x" * MAX_ID_LENGTH,
    title="x" * MAX_TITLE_LENGTH,
    size="x" * MAX_TEXT_LENGTH,
    image_url="x" * MAX_TEXT_LENGTH,
    producer="x" * MAX_PRODUCER_LENGTH,
    category="x" * MAX_CATEGORY_LENGTH,
)


def test_the_longest_texts_are_kept():
    assert validate(LONGEST) == LONGEST
    assert limit_category(LONGEST.category, "") == (LONGEST.category, "")


@pytest.mark.parametrize(
    ("field", "kept"), [("image_url", ""), ("producer", LONGEST.producer)], ids=["picture", "producer"]
)
def test_a_detail_that_is_too_long_does_not_cost_the_offer(field, kept):
    row = validate(ROW._replace(**{field: getattr(LONGEST, field) + "x"}))
    assert row == ROW._replace(**{field: kept})


def test_a_rejected_row_names_the_text_that_is_too_long():
    assert validate(LONGEST._replace(url="x" * (MAX_TEXT_LENGTH + 1))).field == "url"
