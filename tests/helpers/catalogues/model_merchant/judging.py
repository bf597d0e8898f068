"""Reads a list of the model merchant, answers our questions as the merchant would, and finds what we got wrong."""

from dataclasses import dataclass, field, replace
from random import Random

from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.rows import RawRow, RejectedRow
from pricing.catalogues.rows.row_interpreter import interpret
from pricing.money.number_format import NumberColumn
from pricing.names.listed import ListedPrice
from pricing.names.matching import describe_listing
from tests.helpers.catalogues.model_merchant.layouts import PLAIN, ListLayout, Prices, choose_layout
from tests.helpers.catalogues.model_merchant.writing import WrittenList, WrittenRow, write_list
from tests.helpers.catalogues.reading import NOW, Taken, take

SETTINGS = {"currency": "EUR", "unsaid_size_ml": 750}


@dataclass
class Verdict:
    """The faults in our reading of one list.

    `vanished` rows have neither an offer nor a reason. `held` rows have a reason, but a person could read them.
    """

    layout: ListLayout
    was_asked: bool = False
    false_offers: list[str] = field(default_factory=list)
    vanished: list[str] = field(default_factory=list)
    held: list[str] = field(default_factory=list)
    needless_questions: list[str] = field(default_factory=list)

    @property
    def faults(self) -> list[str]:
        return [*self.false_offers, *self.vanished, *self.held, *self.needless_questions]


def judge(seed: int) -> Verdict:
    random = Random(seed)
    layout = choose_layout(random)
    written = write_list(layout, random)
    verdict = Verdict(layout)

    taken = take(written.data, **SETTINGS)
    if taken.questions:
        verdict.was_asked = True
        if layout.is_clear:
            verdict.needless_questions += taken.questions
    if layout.prices in PLAIN:  # a known sender's list is imported before the answer too
        unanswered = written if layout.says_what_is_sold else _let_cases_wait(written)
        _judge_rows(unanswered, taken, verdict)
        _judge_rows(unanswered, _save_unchanged(written, taken), verdict)
    if taken.questions or layout.prices in PLAIN:
        name, unit = taken.sheets[0].name, "bottle" if layout.prices is Prices.PLAIN_FOR_BOTTLE else "case"
        answers = {"chosen_columns": {name: written.answers}, "sheet_answers": {name: {"unit": unit}}}
        taken = take(written.data, **answers, **SETTINGS)

    if taken.fault or taken.questions:
        verdict.held.append(f"The file is refused: {taken.fault or taken.questions}")
    else:
        _judge_rows(written, taken, verdict)
    return verdict


def _save_unchanged(written: WrittenList, taken: Taken) -> Taken:
    """Reads the list again after an operator has saved the columns as we propose them, without an answer."""
    [sheet] = taken.sheets
    kinds = {column.name.casefold(): column.used_as for column in sheet.columns}
    unanswered = {key: kinds.pop(key) for key in list(kinds) if kinds[key] == "price"}
    answers = {sheet.name: {"unanswered": unanswered}}
    return take(written.data, chosen_columns={sheet.name: kinds}, sheet_answers=answers, **SETTINGS)


def _let_cases_wait(written: WrittenList) -> WrittenList:
    """Returns the list as we may read it while nobody has said what its prices are for."""
    rows = {}
    for line, row in written.rows.items():
        rows[line] = row._replace(is_readable=row.is_readable and row.stock.count == 1)
    return replace(written, rows=rows)


def _judge_rows(written: WrittenList, taken: Taken, verdict: Verdict) -> None:
    numbers = NumberColumn()
    numbers.feed(row.price for row in taken.raw)
    read: dict[int, ListedPrice | RejectedRow] = {}
    for row in taken.rows:
        is_raw = isinstance(row, RawRow)
        read[row.line] = interpret(row, FileSettings(**SETTINGS), numbers.style(), NOW) if is_raw else row

    for line in read.keys() - written.rows.keys():
        verdict.false_offers.append(f"Line {line} is no wine: {read[line]}")
    for line, row in written.rows.items():
        offer = read.get(line)
        if offer is None:
            verdict.vanished.append(f"Line {line} is missing: {row}")
        elif reason := _find_reason(offer):
            if row.is_readable:
                verdict.held.append(f"Line {line} gets no offer: {reason} {row}")
        elif not (offer.price and offer.in_stock):
            verdict.vanished.append(f"Line {line} counts as sold out: {row}")
        elif not _is_true(offer, row):
            verdict.false_offers.append(f"Line {line} is false: {offer.listed} at {offer.price} for {row}")


def _find_reason(offer: ListedPrice | RejectedRow) -> str:
    return offer.reason if isinstance(offer, RejectedRow) else offer.listed.unclear


def _is_true(offer: ListedPrice, row: WrittenRow) -> bool:
    stock = row.stock
    wine = describe_listing(offer.listed, shop="Cave Essai", default_size_ml=750)
    if not wine.clean_title.startswith(stock.name):
        return False
    if row.release and str(row.release) not in wine.clean_title:
        return False
    if wine.vintage is None or (wine.vintage.year, wine.size_ml) != (stock.vintage, stock.size_ml):
        return False
    return (offer.listed.terms.per_bottle(offer.price), offer.currency) == (stock.bottle_price, "EUR")
