"""We ask about an unused column only if its cells could change an offer."""

import re

from tests.helpers.catalogues.small_lists import case, cases, choose, read_questions, with_columns

SIZE, CASES, STOCK, COLOUR, TAX = "the bottle size", "cases", "stock", "the colour", "tax"
NOTES = "new; rare; fine; old; organic"


def read_topics(data, **settings):
    return [re.sub(r"^Is the column “.*” about (.*)\?$", r"\1", each) for each in read_questions(data, **settings)]


@cases(
    case("half of the cells are sizes", with_columns("Extra: Magnum; new"), SIZE),
    case("an empty column", with_columns("Extra: ;")),
    case("only standard bottles", with_columns("Extra: 75cl; new")),
    case("servings", with_columns("Serving: 20cl; 50cl")),
    case("a volume within a text", with_columns("Size info: tall 150cl flute"), SIZE),
    case("a size among measurements", with_columns("Size info: 1500; 30 x 8; 31 x 9"), SIZE),
    case(
        "always the same number",
        with_columns("Size: 75cl; 75cl", "Size info: 1500; 1500"),
        chosen_columns=choose(size=""),
    ),
    case("own codes", with_columns("Size info: B; M"), SIZE),
    case("half of the cells are own codes", with_columns("Size info: M; 30 x 8"), SIZE),
    case("always the same code", with_columns("Size info: B; B")),
)
def test_a_column_may_give_the_size(data, settings, expected):
    assert read_topics(data, **settings) == expected


@cases(
    case("a case among units", with_columns("Extra: Case; Each"), CASES),
    case("a counted case among units", with_columns("Extra: 6 bottles; Each; Each"), CASES),
    case("the price is per bottle", with_columns("Extra: Case; Each", header="Wine;Price per bottle")),
    case("another column has the units", with_columns("Per: 6; 1", "Extra: Case; Each")),
    case("a case among five other words", with_columns(f"Extra: Case; {NOTES}"), CASES),
    case("a case among notes", with_columns(f"Extra: Case; {NOTES}; vegan")),
    case("a case in some rows, beside the pack", with_columns("Pack: 1; 1", "Extra: Case; Each"), CASES),
    case("a case in all rows, beside the pack", with_columns("Pack: 1; 1", "Extra: Case; Box")),
    case("yes under a word for a case", with_columns("Case only: yes; no"), CASES),
    case("yes under a word for a case, beside the pack", with_columns("Pack: 1; 1", "Case only: yes; no")),
    case("a discount", with_columns("Case info: 10% off 12; none")),
    case("a link", with_columns("Case info: https://shop.example/6; none")),
)
def test_a_column_may_say_that_a_case_is_sold(data, settings, expected):
    assert read_topics(data, **settings) == expected


@cases(
    case("a count among dates", with_columns("Stock info: 0; 2030-06-01; 2030-07-01"), STOCK),
    case("own codes for colours", with_columns("Colour code: R; W"), COLOUR),
    case("own codes beside the colour", with_columns("Colour: red; white", "Colour code: R; W")),
)
def test_a_column_may_give_the_stock_or_the_colour(data, settings, expected):
    assert read_topics(data, **settings) == expected


@cases(
    case("always extra", with_columns("VAT note: extra; extra"), TAX),
    case("always extra, and a setting decides", with_columns("VAT note: extra; extra"), tax="excluded"),
    case("always extra, and the price says so", with_columns("VAT note: extra; extra", header="Wine;Price ex VAT")),
    case("sometimes extra, in spite of a setting", with_columns("VAT note: extra; none"), TAX, tax="excluded"),
    case("terms in some cells", with_columns("VAT note: in bond; none"), TAX),
    case("rates, and a product without tax", with_columns("VAT: 20%; 20%; 20%; 5%; no")),
    case("rates under a name for the basis", with_columns("Tax basis: 20%; 5%")),
    case("ones and zeros under terms", with_columns("Shown ex VAT: 1; 0"), TAX),
    case("ones and zeros under another name", with_columns("VAT exempt: 1; 0")),
    case("words under terms", with_columns("Shown ex VAT: shop; web")),
    case("own codes for the basis", with_columns("Tax basis: G; N"), TAX),
    case("always the same basis", with_columns("Tax basis: G; G")),
    case("codes and amounts for the basis", with_columns("Tax basis: G; 12.50")),
    case("own codes for duty", with_columns("Duty: P; U"), TAX),
    case("duty is paid or nothing", with_columns("Duty: paid; 0")),
    case("duty is always paid", with_columns("Duty: paid; paid")),
)
def test_a_column_may_say_whether_tax_is_included(data, settings, expected):
    assert read_topics(data, **settings) == expected
