"""The setting `columns` beats a person's choice, and both beat our guesses."""

from pricing.tables.sheets import SAMPLE_ROWS
from tests.helpers.catalogues.reading import workbook
from tests.helpers.catalogues.small_lists import ASKS, case, cases, choose, lines, read, read_offers

TWO_PRICES = "Wine;Trade;Shop | Barolo 2019;50;70"
SHEET = [["Wine", "Trade price", "Shop price"], ["Barolo 2019", 50, 70]]
OTHER_SHEET = [["Wine", "Trade price", "Shop price"], ["Rioja 2019", 10, 14]]


@cases(
    case(
        "the setting beats another chosen price",
        TWO_PRICES,
        "70 for 750 ml",
        columns={"price": "Shop"},
        chosen_columns=choose(trade="bottle_price"),
    ),
    case(
        "the setting beats the choice to ignore its column",
        "Wine;Format;Price | Barolo 2019;150cl;150",
        "150 for 1500 ml",
        columns={"price": "Price"},
        chosen_columns=choose(price="vintage"),
    ),
    case(
        "the setting names its column exactly",
        "Wine;Price €;Price £ | Barolo 2019;70;60",
        "60 GBP for 750 ml",
        columns={"price": "Price £"},
    ),
    case(
        "the second of two columns with one name",
        "Wine;Price;Price | Barolo 2019;50;70",
        "70 for 750 ml",
        chosen_columns={"": {"price#2": "price"}},
    ),
    case(
        "a column without a name",
        "Wine;Price; | Barolo 2019;50;70",
        "70 for 750 ml",
        chosen_columns={"": {"#1": "price"}},
    ),
    case(
        "chosen names show where the header is",
        "Cave Essai;Spring | Tipple;Damage | Barolo 2019;70",
        "70 for 750 ml",
        chosen_columns=choose(tipple="title", damage="price"),
    ),
    case(
        "a chosen size replaces ours",
        "Wine;Size;Holds;Price | Barolo 2019;75cl;150cl;150",
        "150 for 1500 ml",
        chosen_columns=choose(holds="size"),
    ),
    case(
        "a chosen price settles a tie",
        "Wine;Shop price;Trade price | Barolo 2019;70;50",
        "70 for 750 ml",
        chosen_columns=choose(shop_price="bottle_price"),
    ),
    case(
        "a chosen stock settles a tie",
        "Wine;Stock Bath;Stock York;Price | Barolo 2019;0;5;70",
        "sold out",
        chosen_columns=choose(stock_bath="quantity"),
    ),
    case(
        "a chosen price settles no other tie",
        "Wine;Stock Bath;Stock York;Price | Barolo 2019;0;5;70",
        "sold out",
        ASKS,
        chosen_columns=choose(price="price"),
    ),
    case(
        "each sheet has its own choice",
        workbook(SHEET, OTHER_SHEET),
        "70 for 750 ml",
        "10 for 750 ml",
        chosen_columns={"Sheet 0": {"shop price": "price"}, "Sheet 1": {"trade price": "price"}},
    ),
    case(
        "a new sheet takes the choices of those that are not left out",
        workbook(SHEET),
        "70 for 750 ml",
        chosen_columns={"Old": {"shop price": "price"}, "Notes": None},
    ),
    case(
        "a hidden sheet is read by choice",
        workbook(SHEET, OTHER_SHEET, hidden=1),
        "70 for 750 ml",
        "14 for 750 ml",
        chosen_columns={"Sheet 0": {"shop price": "price"}},
    ),
)
def test_a_person_decides_which_columns_are_read(data, settings, expected):
    assert read_offers(data, **settings) == expected


def test_the_setting_beats_a_choice_of_another_part_of_the_name():
    data = lines("Wine;Site;Remark;Price | Barolo 2019;Bussia;Lovely;70")
    [row] = read(data, columns={"title_rest": "Site"}, chosen_columns=choose(remark="title_rest")).raw
    assert row.title == "Barolo 2019 Bussia"


def test_a_bar_code_that_is_named_as_the_id_is_still_the_bar_code():
    [row] = read(lines("EAN;Wine;Price | 4006381333931;Barolo 2019;70"), columns={"source_id": "EAN"}).raw
    assert (row.source_id, row.gtin) == ("4006381333931", "4006381333931")


def test_a_line_about_prices_between_rows_does_not_apply_to_those_above_it():
    data = lines("Wine;Price | Barolo 2019;70 | Prices in CHF; | Rioja 2019;14")
    assert read_offers(data) == ["70 for 750 ml", "14 CHF for 750 ml"]


def test_a_line_about_prices_at_the_end_of_the_sample_is_no_footer():
    data = "Wine;Price\n" + "Barolo 2019;70\n" * (SAMPLE_ROWS - 1) + "Prices in CHF;\nRioja 2019;14\n"
    first, *_, last = read(data).raw
    assert (first.currency, last.currency) == ("", "CHF")


def test_a_chosen_producer_for_the_rows_below_settles_the_one_that_we_guessed():
    data = lines("Made by;Producer;Wine;Price | Hollin;Marten;Barolo 2019;70 | ;;Barbaresco 2019;40")
    taken = read(data, chosen_columns=choose(made_by="producer_above"))
    assert ([row.producer for row in taken.raw], taken.questions) == (["Hollin", "Hollin"], [])
