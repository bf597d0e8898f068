"""A row with cells missing is a heading, a product, or damaged."""

from tests.helpers.catalogues.small_lists import case, cases, lines, read, read_offers

WITH_IDS = "SKU;Wine;Price"
BAROLO = "A1;Barolo 2019;70"


@cases(
    case("an ID alone is a product", f"{WITH_IDS} | A123;; | {BAROLO}", "rejected: title", "70 for 750 ml"),
    case("a word among the IDs is a heading", f"{WITH_IDS} | Piedmont;; | {BAROLO}", "70 for 750 ml"),
    case("words with a number among the IDs are a heading", f"{WITH_IDS} | Top 10;; | {BAROLO}", "70 for 750 ml"),
    case("a name without its ID is a heading", f"{WITH_IDS} | ;Piedmont 2019; | {BAROLO}", "70 for 750 ml"),
    case(
        "a year and a size among the IDs are a heading",
        f"{WITH_IDS} | Piedmont 2019 in magnums;; | {BAROLO}",
        "70 for 1500 ml",
    ),
    case(
        "three words with a year and a size are a heading",
        "Wine;Price | Piedmont 2019 magnums; | Barolo 2019;70",
        "70 for 1500 ml",
    ),
    case(
        "four words with a year and a size are a wine",
        "Wine;Price | Marten Rioja 2019 magnum; | Barolo 2019;70",
        "no price",
        "70 for 750 ml",
    ),
)
def test_a_row_with_one_text_is_a_heading_unless_it_looks_like_a_product(data, settings, expected):
    assert read_offers(data, **settings) == expected


def test_a_row_may_leave_out_its_empty_last_cell():
    assert read_offers(lines("Wine;Price;Size | Barolo 2019;70 | Rioja 2019;30;150cl")) == [
        "70 for 750 ml",
        "30 for 1500 ml",
    ]


def test_two_decimals_do_not_show_that_a_last_size_is_complete():
    """“0.75 x 6” may have been cut."""
    data = "Wine;Price;Size\nBarolo 2019;70;0.75\nRioja 2019;84;0.75"
    assert read_offers(data) == ["70 for 750 ml", "rejected: size"]


def test_a_row_without_a_name_is_rejected_beside_a_column_that_may_be_part_of_names():
    data = lines("SKU;Wine;Remark;Price | A1;Barolo 2019;Bussia;70 | A2;;Cannubi;80")
    assert read_offers(data) == ["70 for 750 ml", "rejected: title"]


def test_a_heading_in_the_column_of_the_producer_names_the_producer_of_the_rows_below():
    data = lines("Producer;Wine;Price | Hollin;Barolo 2019;70 | Marten;; | ;Barbaresco 2019;40 | ;Barolo 2018;60")
    assert [row.producer for row in read(data).raw] == ["Hollin", "Marten", "Marten"]
