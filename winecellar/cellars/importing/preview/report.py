"""Makes the report of an import: the numbers and sentences of its page, which are stored with it."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from decimal import Decimal
from typing import Any

from pricing.money.amounts import format_money
from pricing.names.bottle_sizes import BOTTLE_ML, format_size
from pricing.names.display_names import with_producer
from pricing.regions.dates import format_date
from winecellar.cellars.bottle_fields import FIELDS, BottleDetails
from winecellar.cellars.bottle_names import name_with_vintage, vintage_label
from winecellar.cellars.importing import labels
from winecellar.cellars.importing.compare.differences import (
    COMPARED,
    Difference,
    DifferenceKind,
    Doubt,
)
from winecellar.cellars.importing.entry_changes import EntryDifference
from winecellar.cellars.importing.match import identify
from winecellar.cellars.importing.parsed_rows import CellarSheetSummary, ParsedFile, SkippedRow
from winecellar.cellars.importing.plan import Plan
from winecellar.cellars.importing.preview.entry_report import describe_entry_difference
from winecellar.cellars.importing.preview.note_report import report_notes
from winecellar.cellars.importing.preview.sections import (
    DifferenceList,
    FileCounts,
    HeldBottleCounts,
    NewBottles,
    ReadingQuestions,
    UnmatchedWines,
    UnusedRows,
    WishList,
)
from winecellar.cellars.importing.read.column_kinds import LABELS
from winecellar.cellars.importing.read.words import Use
from winecellar.cellars.my_wines.edit_labels import describe_copies
from winecellar.cellars.my_wines.shared_facts import ESTIMATE, NAME, WINDOW, Copy
from winecellar.templatetags.cellar import bottle_count

MAX_REPORTED_ROWS = 200  # of each list in the report; the others are only counted
MAX_DIFFERENCES = 500  # each is a field of the form, of which Django takes 1,000
MAX_BOUGHT_AGAIN = 100  # these are fields too
MAX_SHOWN_TEXT = 120
MAX_QUESTIONS = 20
MAX_REPORTED_COLUMNS = 400  # of all sheets together
FOLLOWED = {*NAME.fields, *WINDOW.fields, *ESTIMATE.fields}  # other purchases follow a file in these fields


def make_report(plan: Plan, differences: Sequence[Difference], entries: Sequence[EntryDifference]) -> dict[str, Any]:
    """Returns the report of what an import changes, ready to store as JSON. It has the fields of all its sections."""
    sections = (
        _report_file(plan.parsed),
        _report_new_bottles(plan),
        _report_held_bottles(plan, differences),
        _report_differences(plan, differences, entries),
        _report_unmatched_wines(plan),
        _report_wishes(plan.parsed),
        _report_unused_rows(plan.parsed),
        _report_questions(plan),
        report_notes(plan.notes),
    )
    report: dict[str, Any] = {}
    for section in sections:
        report |= vars(section)
    return report


def _report_file(parsed: ParsedFile) -> FileCounts:
    return FileCounts(
        table=parsed.table,
        rows=parsed.rows,
        bottles=parsed.bottles,
        undated=parsed.undated,
        finished=len(parsed.finished),
        has_only_notes=bool(parsed.notes) and not (parsed.lots or parsed.consumed),
    )


def _report_new_bottles(plan: Plan) -> NewBottles:
    lots = [lot for lot in plan.changes.new if lot.quantity]
    paid: dict[str, Decimal] = defaultdict(Decimal)
    for lot in lots:
        if lot.details.paid:
            paid[lot.details.paid_currency] += lot.details.paid * lot.quantity
    first_lots = lots[:MAX_REPORTED_ROWS]
    return NewBottles(
        new=sum(lot.quantity for lot in lots),
        ordered=sum(lot.on_order for lot in plan.changes.new),
        matched=sum(lot.quantity for lot in lots if plan.find_match(lot.details)),
        without_price=sum(lot.quantity for lot in lots if not lot.details.paid),
        with_value=sum(lot.quantity for lot in lots if lot.details.imported_value),
        paid={currency: str(amount) for currency, amount in sorted(paid.items())},
        lots=len(lots),
        first_lots=[[_name(lot.details), lot.quantity, _format(lot.details, "paid")] for lot in first_lots],
    )


def _report_held_bottles(plan: Plan, differences: Sequence[Difference]) -> HeldBottleCounts:
    changes = plan.changes
    consumed = sum(each.kind is DifferenceKind.CONSUMED for each in differences)
    revalued = {refresh["id"] for refresh in plan.refreshes if "imported_value" in refresh["after"]}
    return HeldBottleCounts(
        there=changes.existing,
        gone=changes.gone,
        gone_on_both_sides=changes.gone_on_both_sides,
        arrived=_count(differences, DifferenceKind.ARRIVED),
        more=_count(differences, DifferenceKind.MORE) + _count(differences, DifferenceKind.BOUGHT_AGAIN),
        fewer=_count(differences, DifferenceKind.FEWER),
        taken_out=_count(differences, DifferenceKind.CONSUMED),
        changed=len({each.row.id for each in differences if each.kind is DifferenceKind.CHANGED}),
        revalued=sum(row.bottles for row in plan.held if row.id in revalued),
        refreshed=len(plan.refreshes),
        history=consumed + len(changes.noted) + sum(len(lot.entries) for lot in changes.new),
        noted=len(changes.noted),
    )


def _report_differences(
    plan: Plan, differences: Sequence[Difference], entries: Sequence[EntryDifference]
) -> DifferenceList:
    bought_again = [each for each in differences if each.kind is DifferenceKind.BOUGHT_AGAIN]
    of_bottles = [each for each in differences if each.kind is not DifferenceKind.BOUGHT_AGAIN]
    of_bottles.sort(key=lambda each: list(DifferenceKind).index(each.kind))
    listed: list[Difference | EntryDifference] = [*of_bottles, *entries]
    listed.sort(key=_rank)
    offered = len(plan.changes.differences) + len(plan.entry_differences)
    return DifferenceList(
        differences=[_describe(each) for each in listed[:MAX_DIFFERENCES]],
        unlisted=[each.id for each in listed[MAX_DIFFERENCES:] if not each.doubt],
        difference_count=len(listed),
        bought_again=[_describe(each) for each in bought_again[:MAX_BOUGHT_AGAIN]],
        changed_entries=len({each.stored or each for each in entries}),
        unselected=offered - len(differences) - len(entries),
        changes_shared_facts=any(not FOLLOWED.isdisjoint(each.values) for each in differences),
    )


def _report_unmatched_wines(plan: Plan) -> UnmatchedWines:
    wines = plan.wines
    unknown = {
        name_with_vintage(bottle.name, bottle.vintage, non_vintage=bottle.non_vintage): None
        for bottle in dict.fromkeys(identify(lot.details) for lot in plan.changes.new if not lot.chosen_wine)
        if bottle not in wines.matches and bottle not in wines.guesses and bottle not in wines.suggestions
    }
    return UnmatchedWines(
        suggestions=[[*bottle, wine_ids] for bottle, wine_ids in wines.suggestions.items()],
        unknown=len(unknown),
        unknown_wines=list(unknown)[:MAX_REPORTED_ROWS],
    )


def _report_wishes(parsed: ParsedFile) -> WishList:
    first_wishes = parsed.wishes[:MAX_REPORTED_ROWS]
    return WishList(
        wishes=len(parsed.wishes),
        wished_wines=[[_name(wish), wish.paid and _format(wish, "paid")] for wish in first_wishes],
    )


def _report_unused_rows(parsed: ParsedFile) -> UnusedRows:
    return UnusedRows(
        rejected=len(parsed.rejected),
        rejected_rows=_list_rows(parsed.rejected),
        skipped=len(parsed.skipped),
        skipped_rows=_list_rows(parsed.skipped),
        left_out=[[column, each.rows, each.line, each.reason] for column, each in parsed.left_out.items()],
    )


def _report_questions(plan: Plan) -> ReadingQuestions:
    return ReadingQuestions(
        questions=plan.parsed.questions[:MAX_QUESTIONS],
        common_wines=list(plan.common_wines.items()),
        sheets=list(_describe_sheets(plan.parsed.sheets)),
    )


def _rank(difference: Difference | EntryDifference) -> int:
    """Puts doubtful changes first, since they are only accepted one by one, and last what the file has not changed."""
    if difference.doubt in (Doubt.OLDER, Doubt.OTHER_LIST):
        return 2
    return 0 if difference.doubt else 1


def report_other_purchases(plan: Plan, copies: Iterable[Copy]) -> list[list[str]]:
    """Returns what the rows that the cellar had before have got from other rows: a name and its sentences each."""
    held_ids = {row.id for row in plan.held}
    by_name = defaultdict(list)
    for copy in copies:
        if copy.row.pk in held_ids:
            by_name[with_producer(copy.row.name, copy.row.producer)].append(copy)
    lines = ([name, " ".join(describe_copies(named))] for name, named in by_name.items())
    return [line for line in lines if line[1]][:MAX_DIFFERENCES]


def _describe_sheets(sheets: Iterable[CellarSheetSummary]) -> Iterator[dict[str, Any]]:
    room = MAX_REPORTED_COLUMNS
    for sheet in sheets:
        is_used = sheet.use != Use.UNUSED
        columns = sheet.columns[:room] if is_used else []
        room -= len(columns)
        yield {
            "name": sheet.name,
            "use": labels.SHEET_USES[sheet.use],
            "is_used": is_used,
            "rows": sheet.rows,
            "lacks_quantity": sheet.lacks_quantity,
            "columns": [[name[:MAX_SHOWN_TEXT], LABELS[kind]] for name, kind in columns if kind],
            "unused": [name[:MAX_SHOWN_TEXT] for name, kind in columns if name and not kind],
            "more_columns": len(sheet.columns) - len(columns),
        }


def _count(differences: Iterable[Difference], kind: DifferenceKind) -> int:
    return sum(each.count for each in differences if each.kind is kind)


def _list_rows(rows: Sequence[SkippedRow]) -> list[list[Any]]:
    return [[f"{row.sheet}, {row.line}" if row.sheet else row.line, row.reason] for row in rows[:MAX_REPORTED_ROWS]]


def _name(details: BottleDetails) -> str:
    name = with_producer(details.name, details.producer)
    name = name_with_vintage(name, details.vintage, non_vintage=details.non_vintage)
    return name if details.size_ml == BOTTLE_ML else f"{name} ({format_size(details.size_ml)})"


def _describe(difference: Difference | EntryDifference) -> dict[str, str]:
    if isinstance(difference, EntryDifference):
        return describe_entry_difference(difference)
    row = difference.row
    is_on_order = difference.on_order and difference.on_order == difference.count
    kind = f"{difference.kind} on order" if is_on_order else difference.kind
    return {
        "id": difference.id,
        "wine": _name(row.details),
        "place": ", ".join(filter(None, (row.details.location, row.details.bin))),
        "change": labels.DIFFERENCES[kind].format(
            bottles=bottle_count(difference.count),
            day=difference.entry and format_date(difference.entry.on),
            fields="; ".join(_describe_fields(difference)),
        ),
        "doubt": labels.DOUBTS[difference.doubt] if difference.doubt else "",
    }


def _describe_fields(difference: Difference) -> Iterator[str]:
    old = difference.row.details
    new = old._replace(**difference.values)
    for name, *_ in COMPARED:
        if name in difference.values:
            sentence = labels.FIELD_CHANGED if _format(old, name) else labels.FIELD_ADDED
            yield sentence.format(field=FIELDS[name].caption, old=_format(old, name), new=_format(new, name))


def _format(details: BottleDetails, name: str) -> str:
    """Returns the value of a field and of those that change with it, or "" if they are empty."""
    value = getattr(details, name)
    match name:
        case "vintage":
            return vintage_label(value, non_vintage=details.non_vintage)
        case "drink_from" if value or details.drink_until:
            return f"{value or '…'}–{details.drink_until or '…'}"
        case _ if not value:
            return ""
        case "paid" | "own_value":
            [currency] = FIELDS[name].changes_with
            return format_money(value, getattr(details, currency))
        case "purchased_on":
            return format_date(value)
        case "size_ml":
            return format_size(value)
        case "rating":
            return str(value)
    return f"“{value[:MAX_SHOWN_TEXT]}{'…' if len(value) > MAX_SHOWN_TEXT else ''}”"
