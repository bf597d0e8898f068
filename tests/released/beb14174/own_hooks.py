"""Hooks as a site wrote them for this release, with its import paths and field names."""

from jobs.hooks import (
    DeadLetterHooks,
    DeadLetterMessage,
    EventHistoryHooks,
    Fact,
    FoundEvent,
    LoggedEvent,
    Note,
    RawSource,
    ReadaptError,
    Section,
)


def superseded(cases: list[DeadLetterMessage]) -> set[int]:
    return {case.id for case in cases}


def sections(message: LoggedEvent) -> list[Section]:
    note = Note(at=message.published_at, description="label printed")
    return [Section("Warehouse", [note, Note(None, note.description.upper())])]


DEAD_LETTERS = DeadLetterHooks(
    origin_word="supplier",
    mask=lambda text: text.replace("mch_082", "hidden"),
    raw=lambda attributes: RawSource("the fax", "a fax", "", "jobs.view_deadletter"),
    readapt=lambda cases: [ReadaptError("the fax has faded") for _ in cases],
    superseded=superseded,
)
EVENT_HISTORY = EventHistoryHooks(
    origin=lambda message: [Fact("Supplier", "Vinum")],
    sections=sections,
    find=lambda text: [FoundEvent("evt_1", "its parcel")] if text == "parcel-7" else [],
    search_attributes=["parcel"],
    search_hint="a parcel's number",
    limitations=["Labels are deleted after a week."],
)
