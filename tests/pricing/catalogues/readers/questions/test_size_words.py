"""We ask whether a column with a few words is the size, and a word that we cannot read then gets no offer."""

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
    read_sheets,
    with_columns,
)

OWN_WORDS = "Bt.; DBt; Magnum; Pot; Nab"


def notes(count):
    return "; ".join(f"note {letter}" for letter in "abcdefghijklm"[:count])


@cases(
    case("a magnum among own words", with_columns(f"Extra: {OWN_WORDS}"), UNUSED, ASKS),
    case("a short magnum among own words", with_columns("Extra: Std; Mag; DBt"), UNUSED, ASKS),
    case("a volume among own words", with_columns("Extra: Std; 150cl; DBt"), UNUSED, ASKS),
    case("a magnum in a category", with_columns(f"Type: {OWN_WORDS}"), "category", ASKS),
    case("an own word among bottles", with_columns("Type: Blle; Blle; DBt"), "category", ASKS),
    case("only bottles", with_columns("Type: Blle; Blle; Bottle"), "category"),
    case("as many notes as bottles", with_columns("Extra: Bottle; new"), UNUSED),
    case("no size", with_columns("Type: Red; White; Demi-sec"), "category"),
    case("a number among words", with_columns("Extra: new; 150; rare"), UNUSED),
    case("a case among notes", with_columns(f"Extra: 3 magnums; {notes(6)}"), UNUSED),
    case("twelve words", with_columns(f"Extra: Magnum; {notes(11)}"), UNUSED, ASKS),
    case("thirteen words", with_columns(f"Extra: Magnum; {notes(12)}"), UNUSED),
    case("another column has the size", with_columns("Size: 75cl; 75cl; 150cl", "Type: a; b; Magnum"), "category"),
    case("servings", with_columns(f"Serving: {OWN_WORDS}"), UNUSED),
    case("a producer", with_columns("Producer: Hollin; Marten; Magnum"), "producer"),
    case("answered with no", with_columns(f"Type: {OWN_WORDS}"), "category", chosen_columns=choose(type="category")),
)
def test_a_column_with_a_few_words_may_be_the_size(data, settings, expected):
    assert read_last_column(data, **settings) == expected


def test_the_question_names_the_sizes_and_gives_no_advice_to_add_them_to_the_name():
    rows = ("DBt;25", "Pot;30", "Nab;990", "Blle;48", "Magnum;99")
    data = "Wine;Category;Type;Price | " + " | ".join(f"Hollin Barolo 2019;Red wine;{row}" for row in rows)
    assert read(lines(data)).questions == [
        "Is the column “Type” about the bottle size? It has values such as “Blle”, “Magnum”, “DBt”."
        " If so, choose “Bottle size”."
    ]


@cases(
    case(
        "own words",
        with_columns("Type: Blle; Magnum; Demi-blle; DBt; Dbl Blle"),
        *("70 for 750 ml", "70 for 1500 ml", "70 for 375 ml", "waits: size", "waits: size"),
        chosen_columns=choose(type="size"),
    ),
    case(
        "a part of a bottle",
        with_columns("Type: Blle; 1/2 Blle; ¼ Blle"),
        *("70 for 750 ml", "waits: size", "waits: size"),
        chosen_columns=choose(type="size"),
    ),
)
def test_after_the_answer_a_word_that_we_cannot_read_gets_no_offer(data, settings, expected):
    assert read_offers(data, **settings) == expected


def below(heading, size):
    return f"Vin;Format;Prix | {heading};; | Barolo 2019;{size};70"


@cases(
    case("halves", below("Demi-bouteilles", "Blle"), "waits: different sizes"),
    case("magnums", below("Magnums", "Bouteille"), "waits: different sizes"),
    case("several sizes", below("Grands formats", "Blle"), "waits: different sizes"),
    case("the same size", below("75 cl", "Blle"), "70 for 750 ml"),
    case("no size", below("Bordeaux", "Blle"), "70 for 750 ml"),
    case("a volume", below("Magnums", "75cl"), "70 for 750 ml"),
    case("the word for another size", below("Demi-bouteilles", "Magnum"), "70 for 1500 ml"),
)
def test_the_word_bottle_does_not_override_the_size_in_a_heading(data, settings, expected):
    assert read_offers(data, **settings) == expected


@cases(
    case("a new sender", with_columns(f"Type: {OWN_WORDS}"), True),
    case("a known column", with_columns(f"Type: {OWN_WORDS}"), False, before=with_columns("Type: Red; White")),
    case("a new column", with_columns(f"Type: {OWN_WORDS}"), False, before="Wine;Price | Barolo 2019;70"),
)
def test_the_question_stops_no_known_sender(data, settings, expected):
    last_sheets = read_sheets(lines(settings["before"])) if settings else ()
    [sheet] = read(data, last_sheets=last_sheets).sheets
    assert (len(sheet.questions), [sheet.waits]) == (1, expected)


BOTTLE, WAITS = "70 for 750 ml", "waits: question"


@cases(
    case("a half and a magnum", with_columns("Type: Bottle; Bottle; Half; Magnum"), BOTTLE, BOTTLE, WAITS, WAITS),
    case("an own word", with_columns("Type: Blle; Blle; DBt"), BOTTLE, BOTTLE, WAITS),
    case("the usual own word", with_columns("Type: Std; Std; Std; DBt; Mag"), BOTTLE, BOTTLE, BOTTLE, WAITS, WAITS),
    case("an own word in a few rows", with_columns("Type: ; ; DBt; DBt; Mag"), BOTTLE, BOTTLE, WAITS, WAITS, WAITS),
    case("an own word in half of the rows", with_columns("Type: DBt; DBt; Blle; Mag"), WAITS, WAITS, BOTTLE, WAITS),
    case("kinds of wine", with_columns("Type: Red; Port; Magnum"), BOTTLE, BOTTLE, WAITS),
)
def test_until_the_answer_only_the_rows_of_a_known_list_wait_that_may_have_another_size(data, settings, expected):
    last_sheets = read_sheets(lines(with_columns("Type: Bottle; Bottle")))
    assert read_offers(data, last_sheets=last_sheets) == [*expected, ASKS]


@cases(
    case("sizes", with_columns("Size info: B; B; M"), BOTTLE, BOTTLE, WAITS),
    case("stock", with_columns("Stock info: 0; 2030-06-01; 2030-07-01"), WAITS, BOTTLE, BOTTLE),
)
def test_rows_also_wait_under_a_question_that_an_earlier_file_has_left_open(data, settings, expected):
    assert read_offers(data, last_sheets=read_sheets(data)) == [*expected, ASKS]


def test_no_row_waits_under_a_column_that_is_still_read_as_the_size():
    data = lines(with_columns("Type: Blle; Blle; Magnum; DBt"))
    last_sheets = read_sheets(data, chosen_columns=choose(type="size"))
    assert read_offers(data, last_sheets=last_sheets) == [BOTTLE, BOTTLE, "70 for 1500 ml", "waits: size", ASKS]
