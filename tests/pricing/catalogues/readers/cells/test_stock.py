"""A row is for sale only if none of its cells about stock or the kind of sale says otherwise."""

from tests.helpers.catalogues.small_lists import case, cases, choose, read_offers

COUNTS = "Wine;Bottles;Cases;Price per bottle"
BOTH = choose(bottles="quantity", cases="cases")
WORDS = "Wine;Availability;Stock;Price"


@cases(
    case("only whole cases", f"{COUNTS} | Barolo 2019;0;2;70", "70 for 750 ml", chosen_columns=BOTH),
    case(
        "loose bottles are counted", f"{COUNTS} | Barolo 2019;5;2;70", "70 for 750 ml, 5 in stock", chosen_columns=BOTH
    ),
    case("no cases, and no word about bottles", f"{COUNTS} | Barolo 2019;;0;70", "sold out", chosen_columns=BOTH),
    case("sold out in place of the count", f"{WORDS} | Barolo 2019;available;sold out;70", "sold out"),
    case("sold out in spite of a count", f"{WORDS} | Barolo 2019;sold out;5;70", "sold out"),
    case("a backorder needs no stock", f"{WORDS} | Barolo 2019;on backorder;0;70", "70 for 750 ml"),
    case(
        "sold out in place of the price",
        "Wine;Price | Barolo 2019;Sold out | Rioja 2019;14",
        "no price",
        "14 for 750 ml",
    ),
    case(
        "a formula error is not a missing sale price",
        "Wine;Price;Sale price | Barolo 2019;70;#DIV/0!",
        "rejected: price",
    ),
    case(
        "a bundle marked with 1", "Wine;Bundle;Price | Barolo 2019;1;95 | Rioja 2019;0;14", "sold out", "14 for 750 ml"
    ),
    case(
        "an offer that expires at this moment",
        "id,title,expiration_date,price | 1,Barolo 2019,2030-05-17T09:30Z,70",
        "sold out",
        format="google-text",
    ),
    case(
        "a sale that ends when it begins",
        "Wine;Price;Sale price;Sale price effective date | Barolo 2019;70;60;2030-05-17T09:00Z/2030-05-17T09:00Z",
        "rejected: sale_dates",
    ),
)
def test_the_cells_about_stock_are_read_together(data, settings, expected):
    assert read_offers(data, **settings) == expected
