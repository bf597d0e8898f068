"""A row's cell about tax or terms overrides the title of its list only where they contradict."""

from tests.helpers.catalogues.small_lists import case, cases, choose, read_offers


def below(title, cell):
    return f"{title} | Wine;Tax;Price | Barolo 2019;{cell};70"


@cases(
    case("with tax is not in bond", below("Prices in bond", "incl."), "70 for 750 ml, tax included"),
    case("without tax is still in bond", below("Prices in bond", "excl."), "70 for 750 ml, in bond, tax excluded"),
    case(
        "with tax is still en primeur", below("Prices en primeur", "incl."), "70 for 750 ml, en primeur, tax included"
    ),
    case("a gift box keeps the tax", below("Prices ex VAT", "Gift box"), "70 for 750 ml, gift box, tax excluded"),
    case("the tax keeps the gift box", below("Prices with gift box", "incl."), "70 for 750 ml, gift box, tax included"),
)
def test_a_cell_is_combined_with_the_title(data, settings, expected):
    assert read_offers(data, chosen_columns=choose(tax="tax"), **settings) == expected
