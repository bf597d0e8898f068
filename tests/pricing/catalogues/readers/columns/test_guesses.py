"""What a column is used as may depend on its cells and on the other columns."""

import pytest

from pricing.catalogues.readers.columns import names
from tests.helpers.catalogues.small_lists import ASKS, UNUSED, case, cases, lines, read, read_last_column, with_columns

ONCE_ABOVE = "Wine;Price;Producer | Barolo 2019;70;Hollin | Barbaresco 2019;40;"


@cases(
    case(
        "years, while half of the names have one", "Wine;Price;Harvest | Barolo 2019;70;2019 | Rioja;14;2018", "vintage"
    ),
    case("a vintage, although the names have one", with_columns("Vintage: 1990; 1991"), "vintage"),
    case("years among headings", "Price;Wine;Harvest | ;;Italy | 70;Barolo;2019 | ;;Spain | 14;Rioja;2018", "vintage"),
    case(
        "years beside a row whose cells have shifted",
        "Wine;Price;Harvest | Barolo;70;2019 | Rioja;Alta;14;2018",
        "vintage",
    ),
    case("yes and no under terms", with_columns("In bond: yes; no"), "tax"),
    case("yes and no under terms and other words", with_columns("Also sold in bond: yes; no"), UNUSED, ASKS),
    case("yes and no under terms, beside the tax", with_columns("Tax: incl.; excl.", "En primeur: yes; no"), UNUSED),
    case("terms in a few cells without a name", with_columns(": in bond; new; rare"), UNUSED),
    case("terms within notes", with_columns("Notes: Was in bond until May; Kept in bond for years"), UNUSED),
    case("counts and sizes", with_columns("Config: 12/750; 6/750", header="Wine;Price per case"), "pack"),
    case(
        "the pack after counts and sizes",
        with_columns("Config: 12/750; 6/750", "Pack: 12; 6", header="Wine;Price per case"),
        "pack",
    ),
    case(
        "counts and sizes under a name for something else", with_columns("SKU: A1; A2", "Code: 12/750; 6/750"), UNUSED
    ),
    case(
        "counts under a second name for the size",
        with_columns("Size: 75cl; 75cl", "Format: 6; 12", header="Wine;Price per case"),
        "pack",
    ),
    case("counts under a word for the size", with_columns("Size: 75cl; 75cl", "Size group: 1; 3"), UNUSED),
    case(
        "the pack after cases under a second name for the size",
        with_columns("Size: 75cl; 75cl", "Format: 6 x 75cl; 6 x 75cl", "Pack: 6; 6", header="Wine;Price per case"),
        "pack",
    ),
    case("a few cases under a word for the size", with_columns("Size info: 6 x 75cl; tall; flat"), UNUSED, ASKS),
    case("the value of the stock", with_columns("Stock (€): 700; 0"), UNUSED),
    case("the volume of the stock", with_columns("Stock (l): 9; 0"), UNUSED),
    case("words about cases in stock", with_columns("Cases available: yes; no"), "availability"),
    case("words about stock beside its count", with_columns("Stock: 3; 0", "Availability: yes; no"), "availability"),
    case("a status with a short code", with_columns("Status: A; draft"), "published"),
    case("a status with the short form of out of stock", with_columns("Status: live; OOS"), "published"),
    case("a text that is too long for an ID", with_columns(f"Supplier SKU: {'A' * 40}; {'B' * 40}"), UNUSED),
    case("dashes are no grapes", with_columns("Extra: -; -"), UNUSED),
    case("amounts beside a sale price", "Wine;Our price;Margin | Barolo 2019;70;12.50", UNUSED),
    case("the only amounts that are no size", "Wine;Size;Amount | Barolo 2019;0.75;70.00", "price", ASKS),
    case("the only amounts that are not per litre", "Wine;Per litre;Amount | Barolo 2019;93.33;70.00", "price", ASKS),
)
def test_a_column_is_used_for_what_its_cells_show(data, settings, expected):
    assert read_last_column(data, **settings) == expected


@pytest.mark.parametrize(
    ("name", "kind"), [("Wine ID", "wine_id"), ("Tax", "tax"), ("Availability", "availability"), ("Colour", "colour")]
)
def test_an_empty_column_is_used_for_what_its_name_says(name, kind):
    assert read_last_column(lines(with_columns("Stock: 3", f"{name}:"))) == [kind]


@cases(
    case(
        "producer and whatever stands for the grape",
        "Producer;Grape;Price | Hollin;Old vine blend;20",
        "Hollin Old vine blend",
    ),
    case("texts with several words, not codes", "Vintage;Tag;Offer;Price | 2019;ABC;Hollin Barolo;70", "Hollin Barolo"),
    case(
        "texts with several words, not numbers",
        "Vintage;Made;Offer;Price | 2019;12 000;Hollin Barolo;70",
        "Hollin Barolo",
    ),
)
def test_without_a_column_for_the_name_others_make_it(data, settings, expected):
    assert [row.title for row in read(data, **settings).raw] == expected


@cases(
    case("a kind of wine needs the producer above", ONCE_ABOVE, "producer_above"),
    case(
        "the producer has a line of its own",
        "Wine;Price;Producer | ;;Hollin | Barolo 2019;70; | Barbaresco 2019;40;",
        "producer_above",
    ),
    case(
        "a list with links comes from a program",
        "Link;Wine;Price;Producer | /1;Barolo 2019;70;Hollin | /2;Barbaresco 2019;40;",
        "producer",
    ),
    case(
        "a name that may be a producer or a vineyard",
        "Wine;Price;Producer | Zinfandel 2019;40;Ridge | Geyserville 2019;50;",
        "producer",
        ASKS,
    ),
    case(
        "a kind of wine without a producer above",
        "Wine;Price;Producer | Barbaresco 2019;40; | Barolo 2019;70;Hollin | Barolo 2018;60;",
        "producer",
        ASKS,
    ),
    case(
        "a name with its producer", "Wine;Price;Producer | Barolo 2019;70;Hollin | Rivetto Barolo 2019;50;", "producer"
    ),
    case(
        "a gap among repeated producers",
        "Wine;Price;Producer | Barolo 2019;70;Hollin | Barolo 2018;60;Hollin | Barbaresco 2019;40;",
        "producer",
    ),
    case(
        "a heading is no wine",
        "Wine;Price;Producer | Barolo 2019;70;Hollin | Barbaresco;; | Barbaresco 2019;40;Marten",
        "producer",
    ),
    case(
        "a row whose cells have shifted is no wine",
        "Wine;Price;Producer | Barolo 2019;70;Hollin | Barbaresco 2019;40;;Marten",
        "producer",
    ),
    case(
        "a row without a name needs no producer",
        "SKU;Wine;Price;Producer | A1;Barolo 2019;70;Hollin | A2;Rivetto Barolo 2019;50; | A3;;40;",
        "producer",
    ),
)
def test_an_empty_producer_means_the_one_above_only_if_the_names_show_it(data, settings, expected):
    assert read_last_column(data, **settings) == expected


@pytest.mark.parametrize(("limit", "kind"), [(2, "producer_above"), (1, "producer")])
def test_a_very_long_list_comes_from_a_program_that_writes_each_producer(monkeypatch, limit, kind):
    monkeypatch.setattr(names, "MAX_TYPED_ROWS", limit)
    assert read_last_column(lines(ONCE_ABOVE)) == [kind]
