"""The cells for the size, the pack and the total volume together say which bottles a price is for."""

from tests.helpers.catalogues.small_lists import ASKS, case, cases, read, read_offers, with_columns

PACKS = "Wine;Size;Pack;Price per case"
MEASURES = "Wine;Size;Unit pricing measure;Price"


@cases(
    case("a pack of 1 does not undo the case in the size", f"{PACKS} | Barolo 2019;6/750;1;420", "420 for 6 x 750 ml"),
    case("an unreadable pack is never one bottle", f"{PACKS} | Barolo 2019;75cl;OWC;420", "waits: unreadable count"),
    case("an unreadable size in the pack", f"{PACKS} | Barolo 2019;75cl;6 x large;420", "waits: unreadable count"),
    case("a size without a unit in the pack", f"{PACKS} | Barolo 2019;75cl;6x300;420", "waits: no unit"),
    case(
        "a size without a unit in the pack, beside a case",
        f"{PACKS} | Barolo 2019;6 x 75cl;6x300;420",
        "waits: no unit",
    ),
    case("a missing unit is named before an unreadable pack", f"{PACKS} | Barolo 2019;300;OWC;420", "waits: no unit"),
    case("a missing unit is named before a missing count", f"{PACKS} | Barolo 2019;300;;420", "waits: no unit"),
    case(
        "a size without a unit contradicts no other",
        f"{PACKS} | Barolo 2019;500;6 x 75cl;420 | Rioja 2019;75;6;84",
        "waits: no unit",
        "84 for 6 x 750 ml",
    ),
    case(
        "the size gives the unit that the name lacks",
        "Wine;Size;Price per bottle | Barolo 2019 3x300;300cl;320",
        "320 for 3000 ml",
    ),
    case(
        "a case in the name does not explain an unreadable pack",
        "Wine;Pack;Price per case | Barolo 2019 6x75;OWC;420",
        "waits: unreadable count",
    ),
    case("the size may be the last column", "Wine;Price;Size | Barolo 2019;150;150cl", "150 for 1500 ml"),
)
def test_size_and_pack_are_read_together(data, settings, expected):
    assert read_offers(data, **settings) == expected


@cases(
    case(
        "150 is a size",
        "Wine;Pack size;Price per bottle | Rioja 2019;6;14 | Barolo 2019;150;150",
        "14 for 750 ml",
        "150 for 1500 ml",
    ),
    case(
        "75 is no count", "Wine;Pack size;Price | Rioja 2019;1;14 | Barolo 2019;75;70", "14 for 750 ml", "70 for 750 ml"
    ),
    case(
        "a fraction is a size",
        "Wine;Pack size;Price | Rioja 2019;1;14 | Barolo 2019;1.5;150",
        "14 for 750 ml",
        "150 for 1500 ml",
    ),
    case("50 is a count", "Wine;Size;Case size;Price per case | Cava NV;20cl;50;150", "150 for 50 x 200 ml"),
    case(
        "a large number that is no size is a count",
        "Wine;Size;Case size;Price per case | Cava NV;20cl;120;360",
        "360 for 120 x 200 ml",
    ),
    case(
        "inner packs beside a word for a case",
        "Wine;Pack;Price per case | Rioja 2019;6/cs;84 | Barolo 2019;2x6;840",
        "84 for 6 x 750 ml",
        "840 for 12 x 750 ml",
    ),
    case(
        "no inner packs under a unit",
        "Wine;Pack (l);Price per case | Barolo 2019;2x3;640",
        "640 for 2 x 3000 ml",
        chosen_columns={"": {"pack (l)": "pack"}},
    ),
    case(
        "an unknown word among sizes may be a size",
        "Wine;Pack;Price per bottle | Rioja 2019;6x75cl;14 | Barolo 2019;Jumbo;320",
        "14 for 750 ml",
        "waits: size",
    ),
    case(
        "a count with a sign among sizes is no size",
        "Wine;Pack;Price per bottle | Rioja 2019;6x75cl;14 | Barolo 2019;12+;70",
        "14 for 750 ml",
        "70 for 750 ml",
    ),
    case(
        "a word for a case among sizes is no size",
        "Wine;Pack;Price per bottle | Rioja 2019;6x75cl;14 | Barolo 2019;Case;70",
        "14 for 750 ml",
        "70 for 750 ml",
    ),
)
def test_a_cell_for_the_pack_may_have_a_count_or_a_size(data, settings, expected):
    assert read_offers(data, **settings) == expected


@cases(
    case("sizes with their unit give none to a bare number", with_columns("Size: 75cl; 150cl; 300"), "waits: no unit"),
    case("a second unit that is no slip", with_columns("Size: 75; 75; 75; 750; 750; 500"), "70 for 500 ml"),
    case("the next column has the unit", with_columns("Size: 75; 3", "In: cl; l"), "70 for 3000 ml"),
    case(
        "the next column has mostly other words",
        with_columns("Size: 75; 75; 75; 3", "In: cl; new; rare; l"),
        "waits: no unit",
    ),
    case("the next column has an impossible unit", with_columns("Size: 1.5; 750", "In: l; cl"), "70 for 750 ml"),
    case("the next column is empty", with_columns("Size: 75; 1.5; 500", "In: cl; l;"), "waits: no unit"),
)
def test_the_last_size_gets_a_unit_only_if_the_list_shows_it(data, settings, expected):
    assert read_offers(data, **settings)[-1:] == expected


@cases(
    case("no unit", "Wine;Price | Barolo 2019 6x75;420", "Barolo 2019 6x75cl"),
    case("a unit after a space", "Wine;Price | Barolo 2019 6x75 cl;420", "Barolo 2019 6x75 cl"),
    case("goods with a weight", "Product;Price | Grissini 6x75 (450 g);9", "Grissini 6x75 (450 g)"),
)
def test_a_size_in_a_name_gets_its_missing_unit(data, settings, expected):
    assert [row.title for row in read(data, **settings).raw] == expected


@cases(
    case("six times the size", f"{MEASURES} | Barolo 2019;75cl;4.5 l;420", "420 for 6 x 750 ml"),
    case("six times the size in the name", f"{MEASURES} | Barolo 2019 75cl;;4.5 l;420", "420 for 6 x 750 ml"),
    case("no multiple of the size", f"{MEASURES} | Barolo 2019;75cl;2 l;70", "70 for 750 ml"),
    case("the name has a count already", f"{MEASURES} | Barolo 2019 6 x 75cl;;1.5 l;420", "420 for 6 x 750 ml"),
    case("it does not replace an unreadable size", f"{MEASURES} | Barolo 2019;large;75cl;150", "waits: size"),
    case(
        "it does not explain an unreadable pack",
        "Wine;Size;Pack;Unit pricing measure;Price per case | Barolo 2019;75cl;OWC;1.5 l;420",
        "waits: unreadable count",
    ),
    case(
        "the volume of one bottle does not count a case",
        f"{MEASURES} per case | Barolo 2019;75cl;75cl;420",
        "waits: no count",
    ),
)
def test_the_total_volume_counts_the_bottles_only_if_nothing_else_does(data, settings, expected):
    assert read_offers(data, **settings) == expected


@cases(
    case(
        "other rows give no unit",
        "id,title,size,price | 1,Barolo 2019,75,70 | 2,Barolo 2019,150,150 | 3,Barolo 2019,300,320",
        "70 for 750 ml",
        "150 for 1500 ml",
        "waits: no unit",
    ),
    case(
        "the next column gives no unit",
        "id,title,size,note,price | 1,Barolo 2019,75,cl,70 | 2,Barolo 2019,3,l,320",
        "70 for 750 ml",
        "waits: no unit",
    ),
    case("a terse pack has a size", "id,title,pack,price per case | 1,Barolo 2019,6/1500,900", "900 for 6 x 1500 ml"),
    case(
        "a terse pack may be how bottles are packed",
        "id,title,pack,price | 1,Barolo 2019,12/750,70",
        "waits: bottle or case",
    ),
)
def test_a_row_of_a_documented_format_is_read_alone(data, settings, expected):
    assert read_offers(data, format="google-text", **settings) == expected


@cases(
    case(
        "a pack of 1 does not say that the case of the heading is sold",
        "Wine;Pack;Price | OWC 6;; | Barolo 2019;1;70",
        "waits: bottle or case",
        ASKS,
    ),
    case(
        "a size that says what is sold, under any name",
        "Wine;Comes in;Price | Barolo 2019;6 x 75cl;420",
        "420 for 6 x 750 ml",
    ),
    case(
        "a size with a box does not say that the case in the name is sold",
        "Wine;Size;Price | Barolo 2019 (OWC 6);75cl OWC;70",
        "waits: no count",
        ASKS,
    ),
    case("no answer would count a box", "Wine;Size;Price | Barolo 2019;75cl OWC;70", "waits: no count"),
    case(
        "the size of a row overrides the case of its heading",
        "Wine;Size;Price | OWC 6;; | Barolo 2019;75cl OWC;70",
        "waits: no count",
    ),
    case(
        "no question for a row without a price",
        "Wine;Price | Barolo 2019 (OWC 6);POA | Rioja 2019;14",
        "waits: bottle or case",
        "14 for 750 ml",
    ),
    case("no question for other drinks", "Wine;Price | London Dry Gin (OWC 6);180", "waits: bottle or case"),
    case(
        "no question for a case of several vintages",
        "Wine;Pack;Price | Barolo 2018, 2019 and 2020 (OWC 6);12;420",
        "waits: different sizes",
    ),
    case("no question for a mixed case", "Wine;Pack;Price | Barolo Mixed Case of 6;12;420", "waits: different sizes"),
)
def test_a_plain_price_is_divided_only_if_the_row_says_that_its_case_is_sold(data, settings, expected):
    assert read_offers(data, **settings) == expected
