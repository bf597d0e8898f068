"""Of several columns with amounts, one is the price. A sale price or a case price counts only on the same terms."""

from tests.helpers.catalogues.small_lists import ASKS, case, cases, read_offers


@cases(
    case("a sign alone", "Wine;€ | Barolo 2019;70.00", "70 for 750 ml"),
    case("terms alone", "Wine;Ex VAT | Barolo 2019;70", "70 for 750 ml, tax excluded"),
    case(
        "terms alone beat unnamed amounts",
        "Wine;Amount;Ex VAT | Barolo 2019;12.50;70",
        "70 for 750 ml, tax excluded",
        ASKS,
    ),
    case(
        "sizes under a word for the bottle",
        "Wine;Bottle;Retail | Barolo 2019;750;70 | Barolo 2018;1500;150",
        "70 for 750 ml",
        "150 for 1500 ml",
    ),
    case(
        "a bottle beats a case with a better name",
        "Wine;Pack;Case price;Retail | Barolo 2019;6;400;70",
        "70 for 750 ml",
    ),
    case(
        "a bottle beats a plain price",
        "Wine;Price;Price per bottle incl. VAT | Barolo 2019;350;70",
        "70 for 750 ml, tax included",
        ASKS,
    ),
    case(
        "a person names a pack that sounds like a price",
        "Wine;Per case;Case price | Barolo 2019;6;420",
        "420 for 6 x 750 ml",
        columns={"pack": "Per case"},
    ),
    case(
        "a person names a price per litre",
        "Wine;Size;Price per litre | Grüner Veltliner 2019;1 l;9",
        "9 for 1000 ml",
        columns={"price": "Price per litre"},
    ),
    case(
        "a person names a case price",
        "Wine;Pack;Price per case | Barolo 2019;6;420",
        "420 for 6 x 750 ml",
        columns={"price": "Price per case"},
    ),
    case(
        "a person names one of two case prices",
        "Wine;Pack;Case price;Price per case | Barolo 2019;6;350;420",
        "420 for 6 x 750 ml",
        columns={"price": "Price per case"},
    ),
    case(
        "a person names the price beside a case price",
        "Wine;Pack;Shop;Case price | Barolo 2019;6;70;400 | Rioja 2019;6;;84",
        "70 for 750 ml",
        "84 for 6 x 750 ml",
        columns={"bottle_price": "Shop"},
    ),
    case(
        "a person says that a price by the case is that of a bottle",
        "Wine;Pack;Case price;Price by the case | Barolo 2019;6;390;65",
        "65 for 750 ml",
        columns={"bottle_price": "Price by the case"},
    ),
    case(
        "a person names another case price",
        "Wine;Pack;Case price;Shop | Barolo 2019;6;350;420",
        "420 for 6 x 750 ml",
        columns={"case_price": "Shop"},
    ),
)
def test_the_likeliest_column_is_the_price(data, settings, expected):
    assert read_offers(data, **settings) == expected


@cases(
    case("another currency", "Wine;Price EUR;Sale price USD | Barolo 2019;70;60", "70 for 750 ml"),
    case("only the price names its currency", "Wine;Price EUR;Sale price | Barolo 2019;70;60", "60 for 750 ml"),
    case("only the sale names the usual currency", "Wine;Price;Sale price EUR | Barolo 2019;70;60", "60 for 750 ml"),
    case(
        "only the sale names another currency",
        "Wine;Price;Sale price USD | Barolo 2019;70;60 | Rioja 2019;14;0",
        "waits: sale price",
        "14 for 750 ml",
    ),
    case(
        "the sale names the currency of its row",
        "Wine;Currency;Price;Sale price USD | Barolo 2019;USD;70;60",
        "60 USD for 750 ml",
    ),
    case(
        "the sale names the currency of its cell",
        "Wine;Price;Sale price USD | Barolo 2019;70 USD;60 USD",
        "60 USD for 750 ml",
    ),
    case(
        "the currency of the row is unknown",
        "Wine;Currency;Price;Sale price USD | Barolo 2019;ducats;70;60",
        "rejected: currency",
    ),
    case("other terms", "Wine;Price;Sale price in bond | Barolo 2019;70;50", "70 for 750 ml", ASKS),
    case(
        "other terms, but named by a person",
        "Wine;Price;Promo incl. VAT | Barolo 2019;70;60",
        "60 for 750 ml",
        columns={"sale_price": "Promo incl. VAT"},
    ),
    case("only the sale is per case", "Wine;Price;Sale price per case | Barolo 2019;70;360", "70 for 750 ml"),
    case(
        "only the price is per case",
        "Wine;Pack;Price per case;Sale price | Barolo 2019;6;420;360",
        "360 for 6 x 750 ml",
    ),
    case(
        "both are per case",
        "Wine;Pack;Price per case;Sale price per case | Barolo 2019;6;420;360",
        "360 for 6 x 750 ml",
    ),
    case("only the sale is per bottle", "Wine;Price;Sale price per bottle | Barolo 2019;70;60", "60 for 750 ml"),
    case(
        "only the sale is per bottle, in a row of a case",
        "Wine;Size;Price;Sale price per bottle | Barolo 2019;6 x 75cl;420;60 | Rioja 2019;6 x 75cl;84;0",
        "waits: sale price",
        "84 for 6 x 750 ml",
    ),
    case(
        "no sale in a row with only a case price",
        "Wine;Pack;Price;Sale price USD;Case price | Barolo 2019;6;;;420 | Rioja 2019;6;14;;80",
        "420 for 6 x 750 ml",
        "14 for 750 ml",
    ),
    case(
        "both are per bottle, in a row of a case",
        "Wine;Size;Price per bottle;Sale price per bottle | Barolo 2019;6 x 75cl;70;60",
        "60 for 750 ml",
    ),
)
def test_a_sale_price_replaces_the_price_only_if_it_is_for_the_same(data, settings, expected):
    assert read_offers(data, **settings) == expected


@cases(
    case(
        "the same currency",
        "Wine;Pack;Price EUR;Case price EUR | Barolo 2019;6;;420 | Rioja 2019;6;14;80",
        "420 for 6 x 750 ml",
    ),
    case(
        "another currency", "Wine;Pack;Price EUR;Case price USD | Barolo 2019;6;;420 | Rioja 2019;6;14;80", "no price"
    ),
    case("other terms", "Wine;Pack;Price;Case price in bond | Barolo 2019;6;;420 | Rioja 2019;6;14;80", "no price"),
)
def test_a_case_price_replaces_a_missing_price_only_on_the_same_terms(data, settings, expected):
    assert read_offers(data, **settings)[:1] == expected
