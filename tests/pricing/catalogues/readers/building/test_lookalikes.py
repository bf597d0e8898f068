"""If two rows would be one wine, we ask whether the column that tells them apart is part of the name."""

import re

from pricing.catalogues.readers.building.lookalikes import MAX_PART_LENGTH
from tests.helpers.catalogues.small_lists import case, cases, read

LONGEST = "Riserva ".ljust(MAX_PART_LENGTH, "x")


def twins(header, one, other, *, wine="Barolo 2019", other_price=90):
    return f"Wine;Price;{header} | {wine};70;{one} | {wine};{other_price};{other}"


@cases(
    case("a word at another price", twins("Extra", "Bussia", "Cannubi"), "Extra, line 3"),
    case("a word at the same price", twins("Extra", "lovely", "fine", other_price=70)),
    case("numbers", twins("Extra", "17", "18")),
    case("half of the cells are numbers", twins("Extra", "Bussia", "18")),
    case("short terms", twins("Extra", "GG", "QbA"), "Extra, line 3"),
    case("the longest part of a name", twins("Extra", LONGEST, "Bussia"), "Extra, line 3"),
    case("a description", twins("Extra", f"{LONGEST}x", "Bussia")),
    case("the longest mark", twins("Extra", "", LONGEST), "Extra, line 3"),
    case("a description in one row", twins("Extra", "", f"{LONGEST}x")),
    case("places", twins("Extra", "Barolo", "Barbaresco", wine="Hollin 2019"), "Extra, line 3"),
    case("half of the cells are countries", twins("Extra", "Italy", "Bussia"), "Extra, line 3"),
    case("a column that we use", twins("Available", "yes", "sold out")),
    case(
        "the column with words of names counts", twins("Remark;Extra", "lovely;Riserva", "fine;Bussia"), "Extra, line 3"
    ),
    case("other bar codes", twins("EAN;Extra", "4006381333931;Bussia", "5010019640260;Cannubi"), "Extra, line 3"),
    case(
        "a supplier may have made a plain wine",
        twins("Supplier", "Hollin", "Marten", wine="Shiraz 2019"),
        "Supplier, line 3",
    ),
    case(
        "a supplier beside the producer", twins("Producer;Supplier", "Ridge;Hollin", "Ridge;Marten", wine="Shiraz 2019")
    ),
    case("no wine", twins("Extra", "Bussia", "Cannubi", wine="Corkscrew")),
    case(
        "the first pair is the example",
        twins("Extra", "Bussia", "Cannubi") + " | Barolo 2019;95;Brunate",
        "Extra, line 3",
    ),
)
def test_we_ask_about_a_column_that_tells_two_rows_apart(data, settings, expected):
    asked = [
        re.match(r"Is “(.*)” part of the wine’s name\?.* in (line [0-9]+)", each)
        for each in read(data, **settings).questions
    ]
    assert [", ".join(each.groups()) for each in asked] == expected
