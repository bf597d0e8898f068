"""What a price is for: a cell says so, a line above the table, or the name of the price's column."""

from tests.helpers.catalogues.small_lists import ASKS, case, cases, choose, read_offers

SOLD_AS = choose(sold_as="price_per")


@cases(
    case("a number from a spreadsheet", "Wine;Per;Price | Barolo 2019;6.0;420", "420 for 6 x 750 ml"),
    case("a word for one bottle", "Wine;Pack;Sold as;Price | Barolo 2019;6;Single;70", "70 for 750 ml"),
    case(
        "zero bottles are no count", "Wine;Sold as;Price | Barolo 2019;0;70", "waits: no count", chosen_columns=SOLD_AS
    ),
    case(
        "a percentage is no count", "Wine;Sold as;Price | Barolo 2019;12%;70", "waits: no count", chosen_columns=SOLD_AS
    ),
    case(
        "an unknown word may be a case",
        "Wine;Sold as;Price | Barolo 2019;Lot;420",
        "waits: no count",
        chosen_columns=SOLD_AS,
    ),
    case(
        "an unknown word does not say that the pack is sold",
        "Wine;Size;Sold as;Price | Barolo 2019;6/750;Lot;70",
        "waits: no count",
        chosen_columns=SOLD_AS,
    ),
    case(
        "an unknown word leaves a size that says what is sold",
        "Wine;Size;Sold as;Price | Barolo 2019;6 x 75cl;Lot;420",
        "420 for 6 x 750 ml",
        chosen_columns=SOLD_AS,
    ),
    case(
        "an unknown word leaves a heading that says what is sold",
        "Wine;Sold as;Price | 6 x 75cl;; | Barolo 2019;Lot;420",
        "420 for 6 x 750 ml",
        chosen_columns=SOLD_AS,
    ),
    case(
        "an empty cell without a pack is a bottle",
        "Wine;Sold as;Price | Barolo 2019;Case of 6;420 | Rioja 2019;Bottle;12 | Rioja 2020;;14",
        "420 for 6 x 750 ml",
        "12 for 750 ml",
        "14 for 750 ml",
    ),
    case(
        "an empty cell beside a pack says nothing",
        "Wine;Pack;Sold as;Price | Barolo 2019;6;Case;420 | Rioja 2019;6;;14",
        "420 for 6 x 750 ml",
        "waits: no count",
    ),
    case(
        "the count beats the pack that the wine comes in",
        "Wine;Pack;Per;Price | Barolo 2019;12;6;420",
        "420 for 6 x 750 ml",
    ),
    case(
        "each may be the case of the size or its bottle",
        "Wine;Size;Pack;Sold as;Price | Barolo 2019;6 x 75cl;12;Each;420",
        "waits: bottle or case",
    ),
)
def test_a_cell_says_what_the_price_is_for(data, settings, expected):
    assert read_offers(data, **settings) == expected


@cases(
    case("per bottle beside a pack", "Prices per bottle | Wine;Pack;Price | Barolo 2019;6;70", "70 for 750 ml"),
    case(
        "both units say nothing",
        "Prices per bottle or per case of 6 | Wine;Pack;Price | Barolo 2019;6;70",
        "waits: bottle or case",
        ASKS,
    ),
    case(
        "the title counts the case of a cell",
        "Prices per case of 12 | Wine;Sold as;Price | Barolo 2019;Case;840",
        "840 for 12 x 750 ml",
    ),
    case(
        "the title fills an empty cell",
        "Prices per bottle | Wine;Pack;Sold as;Price | Barolo 2019;6;Case;420 | Rioja 2019;6;;14",
        "420 for 6 x 750 ml",
        "14 for 750 ml",
    ),
    case(
        "a choice beats the title",
        "Prices per case of 12 | Wine;Size;Price | Barolo 2019;75cl;70",
        "70 for 750 ml",
        chosen_columns=choose(price="price"),
    ),
    case("a heading says per bottle", "Wine;Pack;Price | Per bottle;; | Barolo 2019;6;70", "70 for 750 ml"),
    case(
        "a heading of cases confirms the case in a name",
        "Wine;Price | Cases of 12; | Barolo 2019 (OWC 12);840",
        "840 for 12 x 750 ml",
    ),
    case(
        "a cell confirms the pack below a heading of cases",
        "Wine;Pack;Sold as;Price | Cases of 12;;; | Barolo 2019;6;Case;420",
        "420 for 6 x 750 ml",
    ),
)
def test_a_line_says_what_the_prices_below_it_are_for(data, settings, expected):
    assert read_offers(data, **settings) == expected


@cases(
    case("it beats a cell", "Wine;Sold as;Price per bottle | Barolo 2019;Case;70", "70 for 750 ml"),
    case("it beats a heading", "Wine;Price per bottle | Cases of 12; | Barolo 2019;70", "70 for 750 ml"),
    case("a cell counts its case", "Wine;Per;Price per case | Barolo 2019;6;420", "420 for 6 x 750 ml"),
    case(
        "it counts the case of a cell",
        "Wine;Sold as;Price per case of 12 | Barolo 2019;Case;840",
        "840 for 12 x 750 ml",
    ),
    case("a size in the name is no count", "Wine;Price per case | Barolo 2019 75cl;420", "waits: no count"),
    case("a case of one in the name", "Wine;Price per case | Barolo 2019 1 x 150cl;150", "150 for 1500 ml"),
    case("a case of one in the size", "Wine;Size;Pack;Price per case | Barolo 2019;1/1500;0;150", "150 for 1500 ml"),
    case(
        "a missing price does not make a case",
        "Wine;Price | Barolo 2019;POA | Rioja 2019;14",
        "no price",
        "14 for 750 ml",
    ),
    case(
        "a sale price is for the bottle, though the case has a price",
        "Wine;Pack;Price;Sale price;Case price | Barolo 2019;6;;60;400 | Rioja 2019;6;14;;80",
        "60 for 750 ml",
        "14 for 750 ml",
    ),
)
def test_the_name_of_the_column_says_what_its_prices_are_for(data, settings, expected):
    assert read_offers(data, **settings) == expected
