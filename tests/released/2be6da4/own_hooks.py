"""Hooks as a site wrote them for this release, with its import paths and field names."""

from jobs.dead_letters.case_files import CannotError, Case, CaseFiles, RawSource
from jobs.journey.hooks import Fact, Found, Journeys, Note, Published, Section


def superseded(cases: list[Case]) -> set[int]:
    return {case.letter_id for case in cases}


def became(message: Published) -> list[Section]:
    note = Note(at=message.published_at, what="label printed")
    return [Section("Warehouse", [note, Note(None, note.what.upper())])]


CASE_FILES = CaseFiles(
    origin_word="supplier",
    mask=lambda text: text.replace("mch_082", "hidden"),
    raw=lambda attributes: RawSource("the fax", "a fax", "", "jobs.view_deadletter"),
    readapt=lambda cases: [CannotError("the fax has faded") for _ in cases],
    superseded=superseded,
)
JOURNEYS = Journeys(
    origin=lambda message: [Fact("Supplier", "Vinum")],
    became=became,
    find=lambda text: [Found("evt_1", "its parcel")] if text == "parcel-7" else [],
    sought=["parcel"],
    hint="a parcel's number",
    not_kept=["Labels are deleted after a week."],
)
