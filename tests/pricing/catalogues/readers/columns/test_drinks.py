"""A column with an unknown name is a category if its cells are kinds of drink, and has tags if they are regions."""

from tests.helpers.catalogues.small_lists import UNUSED, case, cases, choose, read, read_last_column, with_columns


@cases(
    case("wine and gin", with_columns("Group: Wine; Gin"), "category"),
    case("a colour in Finnish and gin", with_columns("Group: Valkoviinit; Gin"), "category"),
    case("port and gin", with_columns("Group: Port; Gin"), "category"),
    case("half of the cells are drinks", with_columns("Group: Wine; Gin; New; Rare"), "category"),
    case("fewer are drinks", with_columns("Group: Wine; Gin; New; Rare; Fine"), UNUSED),
    case("five words", with_columns("Group: Wine; Gin from our own still"), "category"),
    case("six words are a description", with_columns("Group: Wine; Made by friends who distil gin"), UNUSED),
    case("a text with a number is a product", with_columns("Group: Wine; Gin 47"), UNUSED),
    case("what the cask held", with_columns("Cask: Wine; Whisky"), UNUSED),
    case("colours with other words", with_columns("Group: Bold red; Crisp white"), "category"),
    case("half of the cells are colours", with_columns("Group: Bold red; Crisp white; New; Rare"), "category"),
    case("fewer are colours", with_columns("Group: Bold red; Crisp white; New; Rare; Fine"), UNUSED),
    case(
        "colours beside a column for them", with_columns("Colour: red; white", "Group: Bold red; Crisp white"), UNUSED
    ),
    case("colours of other things", with_columns("Group: White rum; Red gin"), UNUSED),
    case("wines without a colour", with_columns("Group: Fine wine; Rare wine"), UNUSED),
)
def test_kinds_of_drink_make_a_category(data, settings, expected):
    assert read_last_column(data, **settings) == expected


@cases(
    case("two regions", with_columns("Group: Piedmont; Rioja"), True),
    case("a quarter are regions", with_columns("Group: Piedmont; Rioja" + "; New" * 6), True),
    case("fewer are regions", with_columns("Group: Piedmont; Rioja" + "; New" * 7), False),
    case("always the same region", with_columns("Group: Piedmont; Piedmont"), False),
    case("no regions", with_columns("Group: New; Rare"), False),
    case(
        "a person has chosen to ignore it",
        with_columns("Group: Piedmont; Rioja"),
        False,
        chosen_columns=choose(group=""),
    ),
)
def test_regions_make_tags(data, settings, expected):
    assert [bool(read(data, **settings).raw[0].tags)] == expected
