"""Of two columns of one kind we use one, and ask only if the other would give another offer."""

from tests.helpers.catalogues.reading import workbook
from tests.helpers.catalogues.small_lists import case, cases, choose, read_questions, with_columns

FORMAT = "Is the column “Format” about the bottle size?"
REPEATED = "Should this sheet be imported?"
BAROLO, RIOJA = ["Barolo 2019", 70], ["Rioja 2019", 14]


def which_price(one, other):
    return f"Which column is the price that customers pay: “{one}” or “{other}”?"


def sheets(*rows_of_sheets, second_header=("Wine", "Price")):
    first, second = rows_of_sheets
    return workbook([["Wine", "Price"], *first], [second_header, *second])


@cases(
    case("another size", with_columns("Size: 37.5cl; 75cl", "Format: Magnum; Bottle"), FORMAT),
    case("a size where ours is empty", with_columns("Size: ; 75cl", "Format: Magnum; Bottle"), FORMAT),
    case("the standard size, which programs fill in", with_columns("Size: 150cl; 37.5cl", "Format: 75cl; 37.5cl")),
    case("no size", with_columns("Size: 150cl; 75cl", "Format: tall; flat")),
    case("always the same size", with_columns("Size: 75cl; 75cl", "Format: 1 l; 1 l")),
    case(
        "an unknown name doubts a standard bottle",
        with_columns("Size: 75cl; 75cl", "Extra: Magnum; 75cl"),
        "Is the column “Extra” about the bottle size?",
    ),
    case("an unknown name doubts no other", with_columns("Size: 37.5cl; 75cl", "Extra: Magnum; 75cl")),
    case("a name that only resembles that of a size", with_columns("Size: 75cl; 75cl", "Size info: Magnum; tall")),
    case(
        "an unreadable count in the second stock",
        with_columns("Stock Bath: 1; 1; 1; 1; 0", "Stock York: 1; 1; 1; 1; ask"),
    ),
    case(
        "an unreadable count in the first stock",
        with_columns("Stock Bath: 1; 1; 1; 1; ask", "Stock York: 1; 1; 1; 1; 1"),
    ),
    case("two countries", with_columns("Country made: Italy; Spain", "Country bottled: France; Spain")),
    case(
        "two vintages",
        "Wine;Price;Vintage front;Vintage back | Barolo;70;2019;2018",
        "Which column is the vintage: “Vintage front” or “Vintage back”?",
    ),
    case("two vintages and a heading", "Vintage front;Vintage back;Wine;Price | Italy;;; | 2019;2019;Barolo;70"),
    case(
        "two vintages and a row whose cells have shifted",
        "Wine;Vintage front;Vintage back;Price | Barolo;2019;2019;70 | Rioja;Alta;2018;2018;14",
    ),
)
def test_a_second_column_may_contradict_the_first(data, settings, expected):
    assert read_questions(data, **settings) == expected


@cases(
    case(
        "the currency of the rows",
        "Wine;Currency;Price;Price USD | Barolo 2019;USD;70;80",
        which_price("Price", "Price USD"),
        currency="CHF",
    ),
    case("another currency, and no row names its own", "Wine;Currency;Price;Price USD | Barolo 2019;;70;80"),
    case("two currencies alone", "Wine;EUR;USD | Barolo 2019;70;80"),
    case(
        "the setting for tax speaks for both",
        "Wine;Price incl. VAT;Retail incl. VAT | Barolo 2019;70;80",
        which_price("Price incl. VAT", "Retail incl. VAT"),
        tax="included",
    ),
    case("notes about prices", "Wine;Price;Price note | Barolo 2019;70;80 | Rioja 2019;14;ask us"),
    case("a price by the glass", "Wine;Price;Glass price | Barolo 2019;70;14"),
    case("a sale price beside a past price", "Wine;Price 2029;Sale price EUR | Barolo 2019;70;60"),
    case("twice a past price", "Wine;Price 2029;Shop btl | Barolo 2019;70;140", which_price("Price 2029", "Shop btl")),
    case(
        "near a past price in only half of the rows", "Wine;Price 2029;Shop btl | Barolo 2019;70;75 | Rioja 2019;14;90"
    ),
    case(
        "near a past price wherever it is filled in",
        "Wine;Price 2029;Shop btl | Barolo 2019;70;75 | Rioja 2019;14;",
        which_price("Price 2029", "Shop btl"),
    ),
    case("a date that a spreadsheet saved as a number", "Wine;Price 2029;Bottle day | Romanée-Conti 2019;30000;44700"),
    case("a number with a unit", "Wine;Price 2029;Shop btl | Barolo 2019;70;70 ml"),
)
def test_another_column_may_be_the_price(data, settings, expected):
    assert read_questions(data, **settings) == expected


@cases(
    case(
        "half of our names are codes",
        "Item;Label text;Price | A-1;Hollin Barolo;70 | Rioja 2019;Marten Rioja;14",
        "Is “Item” the wine name, or is the name in another column?",
    ),
    case(
        "a person has chosen the codes",
        "Item;Label text;Price | A-1;Hollin Barolo;70",
        chosen_columns=choose(item="title"),
    ),
    case("our column is empty", "EAN;Wine;Remark;Price | 4006381333931;;Drink soon;70"),
)
def test_another_column_may_be_the_name(data, settings, expected):
    assert read_questions(data, **settings) == expected


@cases(
    case("it repeats the first", sheets([BAROLO], [BAROLO]), REPEATED),
    case("half of it repeats the first", sheets([BAROLO], [BAROLO, RIOJA])),
    case("a person has chosen its columns", sheets([BAROLO], [BAROLO]), chosen_columns={"Sheet 1": {"price": "price"}}),
    case("it has no prices", sheets([BAROLO], [["Rioja 2019", "Spain"]], second_header=("Wine", "Country"))),
    case("it has no wines", sheets([BAROLO], [[9, "Spain"]], second_header=("Price", "Country"))),
    case(
        "it has two prices",
        sheets([BAROLO], [["Rioja 2019", 10, 14]], second_header=("Wine", "Trade price", "Shop price")),
        "Several columns could be the price: “Trade price”, “Shop price”."
        " Rename the others, or specify which one to use.",
    ),
)
def test_a_second_sheet_may_be_another_price_list(data, settings, expected):
    assert read_questions(data, **settings) == expected
