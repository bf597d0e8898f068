"""We ask about numbers that look like the stock, the vintage or a lower price, whatever their column is called."""

from tests.helpers.catalogues.small_lists import (
    ASKS,
    UNUSED,
    case,
    cases,
    choose,
    lines,
    read,
    read_last_column,
    read_offers,
    read_questions,
    read_sheets,
    with_columns,
)


def without_years(column, *cells):
    return f"Wine;Price;{column} | " + " | ".join(
        f"Barolo {name};70;{cell}" for name, cell in zip("ABC", cells, strict=True)
    )


@cases(
    case("a point within a known word", with_columns("Q.tà: 12; 0; 2"), "quantity"),
    case("counts with zeros", with_columns("Esist: 12; 0; 2"), UNUSED, ASKS),
    case("few zeros", with_columns("Esist: 0" + "; 2" * 10), UNUSED),
    case("a flag", with_columns("Neu: 1; 0; 0"), UNUSED),
    case("only zeros", with_columns("Esist: 0.0; 0; 0"), UNUSED),
    case("amounts", with_columns("Extra: 0; 2.50; 3.75"), UNUSED),
    case("a discount", with_columns("Sconto: 0; 5; 10"), UNUSED),
    case("percentages", with_columns("Sc. %: 0; 5; 10"), UNUSED),
    case("money", with_columns("Extra EUR: 0; 5; 10"), UNUSED),
    case("litres", with_columns("Size: 75cl; 75cl; 75cl", "Fass l: 0; 225; 500"), UNUSED),
    case("a name for something else", with_columns("Warengruppe: 0; 5; 10"), UNUSED),
    case("a column that we use", with_columns("ID: 0; 12; 2"), "source_id"),
    case("another column has the stock", with_columns("Stock: 1; 2; 3", "Esist: 12; 0; 2"), UNUSED),
    case("answered with no", with_columns("Esist: 12; 0; 2"), UNUSED, chosen_columns=choose(esist="")),
)
def test_counts_with_many_zeros_may_be_the_stock(data, settings, expected):
    assert read_last_column(data, **settings) == expected


def test_zeros_are_counted_in_all_rows_of_a_column_with_very_many_different_counts():
    rows = [f"Barolo {count};9;{count if count > 300 else 0}" for count in range(600)]
    assert read_questions(lines(" | ".join(("Wine;Price;Esist", *rows)))) == ["Is the column “Esist” about stock?"]


@cases(
    case("a code", without_years("Vintage Code", 2016, 2019, 9999), UNUSED, ASKS),
    case("other years", without_years("Drink from", 2016, 2019, 2020), UNUSED),
    case("few years", without_years("Bin", 2016, 7, 12), UNUSED),
    case("years in half of the rows", without_years("Bin", 2016, 7, ""), UNUSED),
    case("the names have years", with_columns("Vintage Code: 2016; 2019"), UNUSED),
    case("no names", "Barcode;Price;Bin | 4006381333931;70;2016 | 5901234123457;70;2019", UNUSED),
    case("prices", "Wine;Price | Barolo;2016 | Chablis;1999", "price"),
    case("another column has them", "Wine;Price;Vintage;Bin | Barolo;70;2016;2001", UNUSED),
)
def test_years_may_be_the_vintage(data, settings, expected):
    assert read_last_column(data, **settings) == expected


@cases(
    case("in some rows", with_columns("Special Offer: 45.00; ; "), UNUSED, ASKS),
    case("or else the same", with_columns("Now: 55; 70; 70"), UNUSED, ASKS),
    case("always the same", with_columns("Now: 70; 70"), UNUSED),
    case("far below", with_columns("Extra: 5; 12"), UNUSED),
    case("also above", with_columns("Extra: 55; 90; 95"), UNUSED),
    case("a cost", with_columns("Cost: 45; 50"), UNUSED),
    case("four in five fit", with_columns("Now: 55; 70; 70; 70; 90"), UNUSED, ASKS),
    case("a score", with_columns("Score: 60; 65"), UNUSED),
    case("a date", with_columns("Date in: 60; 65"), UNUSED),
    case("a day", with_columns("Datum: 60; 65"), UNUSED),
    case("beside a row without a price", "Wine;Price;Promo | Barolo 2016;70;60 | Chablis 2020;POA;65", UNUSED, ASKS),
    case("another currency", with_columns("Promo GBP: 60; 65"), UNUSED),
    case("another size", with_columns("Promo half: 40; 45"), UNUSED),
    case("the settings name the price", with_columns("Promo: 45; 50"), UNUSED, columns={"price": "Price"}),
    case("beside a sale price", with_columns("Sale price: 60; 60", "Promo: 45; 50"), UNUSED),
    case("answered with no", with_columns("Promo: 45; 50"), UNUSED, chosen_columns=choose(promo="")),
)
def test_amounts_a_little_below_the_price_may_be_what_customers_pay(data, settings, expected):
    assert read_last_column(data, **settings) == expected


def test_a_rival_of_the_price_gets_only_the_question_which_one_is_the_price():
    data = lines("Wine;Last Offer Price;EUR p/bt | Barolo 2016;70;60")
    [sheet] = read(data).sheets
    assert [question.partition(":")[0] for question in sheet.questions] == [
        "Which column is the price that customers pay"
    ]


def test_a_rejected_row_stays_rejected_under_an_open_question():
    data = lines("Wine;Price;Esist | Barolo 2016;70;12 | ;60;0")
    assert read_offers(data, last_sheets=read_sheets(data)) == ["70 for 750 ml", "rejected: title", ASKS]


def test_the_examples_of_a_file_that_waits_show_how_we_would_read_its_rows():
    assert read_offers(lines(with_columns("Esist: 12; 0"))) == ["70 for 750 ml", "70 for 750 ml", ASKS]


@cases(
    case("stock", with_columns("Esist: 12; 0"), "70 for 750 ml", "waits: question"),
    case("vintage", without_years("Vintage Code", 2016, 2019, 2020), *["waits: question"] * 3),
    case("price", with_columns("Promo: 45; 50"), *["waits: question"] * 2),
)
def test_these_questions_stop_a_new_list_but_no_known_one(data, settings, expected):
    last_sheets = read_sheets(data)
    assert last_sheets[0]["waits"]
    for column in last_sheets[0]["columns"]:
        column["is_clear"] = True  # as 0.14.0 stored it
    assert not read(data, last_sheets=last_sheets).sheets[0].waits
    assert read_offers(data, last_sheets=last_sheets) == [*expected, ASKS]
