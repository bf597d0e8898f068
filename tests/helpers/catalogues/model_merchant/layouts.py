"""Chooses a random combination of the ways in which merchants lay out their lists."""

from dataclasses import dataclass
from enum import Enum, auto
from random import Random


class Sizes(Enum):
    """Where the size of a bottle and the bottles in a case stand."""

    SIZE_ALONE = auto()
    HEADING_ALONE = auto()
    TWO_COLUMNS = auto()
    NAME_AND_COLUMN = auto()
    BOTH_UNDER_SIZE = auto()
    BOTH_UNDER_PACK = auto()
    BOTH_UNDER_UNKNOWN_NAME = auto()
    BOTH_IN_NAME = auto()
    OWN_WORDS = auto()


class Prices(Enum):
    """What the prices are for, and what says so."""

    BOTTLE = auto()
    CASE = auto()
    BOTTLE_AND_CASE = auto()
    BOTTLE_BY_TITLE = auto()
    CASE_BY_TITLE = auto()
    PLAIN_FOR_BOTTLE = auto()
    PLAIN_FOR_CASE = auto()


WITHOUT_CASES = (Sizes.SIZE_ALONE, Sizes.HEADING_ALONE, Sizes.OWN_WORDS)
IN_OWN_COLUMN = (Sizes.SIZE_ALONE, Sizes.TWO_COLUMNS)
IN_TEXT = (Sizes.HEADING_ALONE, Sizes.NAME_AND_COLUMN, Sizes.BOTH_IN_NAME)
IN_ONE_CELL = (Sizes.BOTH_UNDER_SIZE, Sizes.BOTH_UNDER_PACK, Sizes.BOTH_UNDER_UNKNOWN_NAME, Sizes.BOTH_IN_NAME)
PLAIN = (Prices.PLAIN_FOR_BOTTLE, Prices.PLAIN_FOR_CASE)
FOR_CASE = (Prices.CASE, Prices.CASE_BY_TITLE, Prices.PLAIN_FOR_CASE)
FURTHER_COLUMNS = ("id", "stock", "score", "cost", "stock value", "duty", "date", "expiry")


@dataclass(frozen=True)
class ListLayout:
    """`unit` is ml, cl or l. `unit_in` is the cell, the header, the next column or nowhere.

    `times` stands between count and size, and `after_count` follows a count in a column of its own.
    With `names_only_other_units`, the next column is empty for the sizes that are in `unit`.
    A list that `is_long` has single bottles, and only a few rows with a case or a stray unit.
    With `has_case_headings`, the cases stand below headings such as “Cases of 6”, whatever their prices are for.
    """

    language: str
    file_type: str
    decimal_sign: str
    has_thousands: bool
    has_currency_sign: bool
    sizes: Sizes
    unit: str
    unit_in: str
    has_size_names: bool
    times: str
    after_count: str
    prices: Prices
    has_vintage_column: bool
    has_remarks: bool
    has_past_price: bool
    names_prices_by_year: bool
    has_unreadable_size: bool
    forgets_units: bool
    has_point_after_unit: bool
    names_only_other_units: bool
    further_columns: tuple[str, ...]
    is_long: bool
    has_case_headings: bool

    @property
    def is_clear(self) -> bool:
        """Returns whether a person could read the list, or all but a few rows, without asking its merchant."""
        has_many_cases = self.sizes not in WITHOUT_CASES and not self.is_long
        may_be_for_case = self.prices in PLAIN and has_many_cases
        return not (may_be_for_case or self.has_past_price or self.sizes is Sizes.OWN_WORDS)

    @property
    def says_what_is_sold(self) -> bool:
        """Returns whether each case has a size such as `6 x 75cl`, which needs no answer."""
        is_size = self.sizes in (Sizes.BOTH_UNDER_SIZE, Sizes.BOTH_IN_NAME)
        return is_size and self.unit_in == "cell" and self.times != "/" and not self.has_size_names


def choose_layout(random: Random) -> ListLayout:
    sizes = random.choice(list(Sizes))
    unit_in = _choose_place_of_unit(sizes, random)
    times = random.choice((" x ", "x", "*", "/", " × "))
    has_size_names = sizes is not Sizes.BOTH_IN_NAME and random.random() < 0.25
    prices = random.choice(_list_honest_prices(sizes, says_what_is_sold=unit_in == "cell" and times != "/"))
    return ListLayout(
        language=random.choice(("en", "en", "de", "fr")),
        file_type=random.choice(("csv", "csv", "csv", "tsv", "xlsx", "xls", "ods")),
        decimal_sign=random.choice(".,"),
        has_thousands=random.random() < 0.5,
        has_currency_sign=random.random() < 0.2,
        sizes=sizes,
        unit=random.choice(("ml", "cl", "l")),
        unit_in=unit_in,
        has_size_names=has_size_names,
        times=times,
        after_count=random.choice(("", "", "", "x", " x")),
        prices=prices,
        has_vintage_column=random.random() < 0.7,
        has_remarks=random.random() < 0.5,
        has_past_price=prices is Prices.BOTTLE and random.random() < 0.4,
        names_prices_by_year=random.random() < 0.3,
        has_unreadable_size=sizes not in IN_TEXT and random.random() < 0.2,
        forgets_units=sizes in IN_OWN_COLUMN and unit_in == "cell" and random.random() < 0.5,
        has_point_after_unit=sizes in IN_OWN_COLUMN and unit_in == "cell" and random.random() < 0.5,
        names_only_other_units=unit_in == "next column" and random.random() < 0.5,
        further_columns=tuple(name for name in FURTHER_COLUMNS if random.random() < 0.3),
        is_long=random.random() < (0.6 if prices in PLAIN else 0.2),
        has_case_headings=sizes is Sizes.TWO_COLUMNS and prices in PLAIN and random.random() < 0.5,
    )


def _choose_place_of_unit(sizes: Sizes, random: Random) -> str:
    if sizes in (Sizes.HEADING_ALONE, Sizes.NAME_AND_COLUMN, Sizes.OWN_WORDS):
        return "cell"
    if sizes in IN_OWN_COLUMN:
        return random.choice(("cell", "header", "next column", "nowhere", "nowhere"))
    if sizes is Sizes.BOTH_UNDER_SIZE:
        return random.choice(("cell", "header", "nowhere", "nowhere"))
    return random.choice(("cell", "nowhere", "nowhere"))


def _list_honest_prices(sizes: Sizes, *, says_what_is_sold: bool) -> list[Prices]:
    """Leaves out what would mislead a person too. By the manual, the size `6 x 75cl` has the price of all six."""
    if sizes is Sizes.OWN_WORDS:  # a plain price is judged before our questions are answered too
        return [Prices.BOTTLE, Prices.BOTTLE_BY_TITLE]
    if sizes in WITHOUT_CASES:
        return [Prices.BOTTLE, Prices.BOTTLE_BY_TITLE, Prices.PLAIN_FOR_BOTTLE]
    if sizes in IN_ONE_CELL and sizes is not Sizes.BOTH_UNDER_PACK and says_what_is_sold:
        return [prices for prices in Prices if prices is not Prices.PLAIN_FOR_BOTTLE]
    return list(Prices)
