"""In Wine-Searcher's feeds, a damaged bottle is no offer, and a minimum order is a case."""

import pytest

from tests.helpers.catalogues.small_lists import lines, read_offers, with_columns

FIELDS = ("sku", "name", "description", "vintage", "unit-size", "price", "stock", "url", "min-order")


def as_xml(cells):
    elements = "".join(f"<{name}>{cell}</{name}>" for name, cell in zip(FIELDS, cells, strict=True))
    return read_offers(
        f"<wine-searcher-datafeed><product-list><row>{elements}</row></product-list></wine-searcher-datafeed>"
    )


def as_table(cells):
    return read_offers(f"{'|'.join(FIELDS)}\n{'|'.join(cells)}\n")


def without_header(cells):
    return read_offers("|".join(cells) + "|||||\n", format="wine-searcher-text")


@pytest.mark.parametrize("read", [as_xml, as_table, without_header])
@pytest.mark.parametrize(
    ("description", "size", "price", "minimum", "expected"),
    [
        ("Firm and long", "750ml", "50.00", "", "50 for 750 ml"),
        ("[Label damaged, low fill]", "750ml", "50.00", "", "waits: damage"),
        ("Low levels of sulphur", "750ml", "50.00", "", "50 for 750 ml"),
        ("[Low level]", "750ml", "50.00", "", "waits: damage"),
        ("[Label torn]", "750ml", "50.00", "", "waits: damage"),
        ("Frost damaged the crop. Firm", "750ml", "50.00", "", "50 for 750 ml"),
        ("From the cru Abîmes", "750ml", "50.00", "", "50 for 750 ml"),
        ("Étiquette abîmée", "750ml", "50.00", "", "waits: damage"),
        ("Frost reduced the crop. Slightly damaged", "750ml", "50.00", "", "waits: damage"),
        ("Old vines, damaged label", "750ml", "50.00", "", "waits: damage"),
        ("Undamaged labels", "750ml", "50.00", "0", "50 for 750 ml"),
        ("", "6 x 75cl", "50.00", "1", "50 for 6 x 750 ml"),
        ("", "750ml", "50.00", "12", "600 for 12 x 750 ml"),
        ("", "1500ml", "50,25 €", "3 bottles", "150.75 for 3 x 1500 ml"),
        ("", "750ml", "POA", "12", "no price"),
        ("", "6 x 75cl", "300.00", "2", "waits: minimum"),
        ("", "750ml", "50.00", "1 case", "waits: minimum"),
        ("", "750ml", "1,250.00", "3", "waits: minimum"),
    ],
)
def test_a_description_and_a_minimum_order_change_the_offer(read, description, size, price, minimum, expected):
    assert read(("A1", "Hollin Barolo", description, "2016", size, price, "yes", "", minimum)) == [expected]


def test_a_multiplied_price_keeps_the_decimal_comma_of_its_file():
    rows = "sku|name|unit-size|price|min-order\n1|Barolo 2016|750ml|50,25|3\n2|Chablis 2020|750ml|1.020,50|\n"
    assert read_offers(rows) == ["150.75 for 3 x 750 ml", "1020.5 for 750 ml"]


def test_a_row_that_waits_keeps_its_reason_beside_a_minimum_order():
    assert (
        read_offers("name|unit-size|pack|price|min-order\nBarolo 2016|750ml|some|50|1 case\n")[0]
        == "waits: unreadable count"
    )


def test_damage_counts_without_a_column_for_the_minimum_and_beside_a_rejected_row():
    rows = "name|description|unit-size|price\nBarolo 2016|Label torn|750ml|50\n|Label torn|750ml|40\n"
    assert read_offers(rows) == ["waits: damage", "rejected: title"]


def test_a_description_that_is_the_only_name_stays_the_name():
    assert read_offers("description|unit-size|price\nHollin Barolo 2016|750ml|50\n") == ["50 for 750 ml"]


def test_another_lists_minimum_may_count_something_else():
    assert read_offers(lines(with_columns("Min order: 200"))) == ["70 for 750 ml"]
