"""A column of counts is the stock, the bottles in a case, or what the price is for."""

from tests.helpers.catalogues.small_lists import ASKS, UNUSED, case, cases, read_last_column, read_offers, with_columns


@cases(
    case("one case with usual counts", with_columns("Case: 1; 3; 6; 12; 24", header="Wine;Price per case"), "pack"),
    case("one case with a gap", with_columns("Case: 6; 6; 12; 12; -"), "cases", ASKS),
    case("one case with a zero", with_columns("Case: 0; 6"), "cases", ASKS),
    case("one case with the largest usual count", with_columns("Case: 6; 48"), "cases", ASKS),
    case("one case with amounts", with_columns("Case: 420; 400"), "case_price"),
    case("bottles alone", with_columns("Bottles: 6; 12"), "quantity", ASKS),
    case("bottles with the largest usual count", with_columns("Bottles: 6; 48"), "quantity", ASKS),
    case("bottles with a zero", with_columns("Bottles: 0; 6"), "quantity"),
    case(
        "bottles beside the stock", with_columns("Stock: 30; 5", "Bottles: 6; 12", header="Wine;Price per case"), "pack"
    ),
    case(
        "bottles beside an available count",
        with_columns("Available: 30; 5", "Bottles: 6; 12", header="Wine;Price per case"),
        "pack",
    ),
    case("bottles beside words about stock", with_columns("Available: yes; no", "Bottles: 6; 12"), "quantity", ASKS),
    case("bottles beside two prices", with_columns("Case price: 420; 840", "Bottles: 6; 12"), "pack"),
    case("bottles beside the pack", with_columns("Pack: 1; 1", "Bottles: 6; 12"), "quantity"),
    case("bottles beside sizes of cases", with_columns("Size: 6 x 75cl; 75cl", "Bottles: 6; 12"), "quantity"),
    case("bottles beside counted units", with_columns("Per: 6; 1", "Bottles: 6; 12"), "quantity"),
    case(
        "bottles beside a minimum order",
        with_columns("Minimum: 6 bottles; 3 bottles", "Bottles: 6; 12"),
        "quantity",
        ASKS,
    ),
    case("cases beside the stock and the pack", with_columns("Stock: 3; 5", "Pack: 1; 1", "Cases: 2; 7"), "cases"),
    case("a second pack", with_columns("Pack: 1; 1", "Case size: 6; 12"), UNUSED),
    case("a second pack, both known by a word", with_columns("Inner pack: 1; 1", "Outer pack: 6; 12"), UNUSED),
    case(
        "a word for the pack above the largest usual count",
        with_columns("Packing: 48; 48", header="Wine;Price per case"),
        "pack",
    ),
    case(
        "a word for the pack above cases",
        with_columns("Size: 75cl; 75cl", "Packing: OWC 6; OWC 12", header="Wine;Price per case"),
        "pack",
    ),
    case(
        "a word for the pack above cases of one",
        with_columns("Size: 75cl; 75cl", "Packing: 1; 1x300", header="Wine;Price per bottle"),
        "pack",
    ),
)
def test_the_other_columns_tell_stock_from_pack(data, settings, expected):
    assert read_last_column(data, **settings) == expected


@cases(
    case("bottles and cases", with_columns("Unit: Bottle; Case"), "price_per"),
    case("other words", with_columns("Pack: 1; 1", "Unit: kg; metre"), UNUSED),
    case("sizes", with_columns("Sold as: Magnum; 6 x 75cl"), "size"),
    case("numbers, which may be the stock", with_columns("Unit: 6; 12"), UNUSED),
    case("only cases, which it may come in", with_columns("Unit: Case of 6; Case of 12"), "size", ASKS),
    case("counted bottles under a name for the size", with_columns("Size: 6 bottles; 12 bottles"), "size"),
)
def test_a_column_of_units_says_what_the_price_is_for_only_by_its_cells(data, settings, expected):
    assert read_last_column(data, **settings) == expected


@cases(
    case("a quantity", with_columns("Qty: 6 OWC"), "waits: bottle or case", ASKS),
    case("beside a size", with_columns("Size: 75cl", "Quantity: 12 OHK"), "waits: bottle or case", ASKS),
    case("other cases", with_columns("Qty: 6 cases"), "70 for 750 ml"),
    case("as the stock", with_columns("Stock: 6 OWC"), "rejected: availability"),
)
def test_a_number_before_an_original_case_may_count_its_bottles(data, settings, expected):
    assert read_offers(data, **settings) == expected
