"""Hooks as a site wrote them for this release: the three of the queue, and a step of erasure."""

from collections.abc import Iterator
from datetime import datetime

from jobs.hooks import (
    DeadLetterHooks,
    EventHistoryHooks,
    Fact,
    FoundEvent,
    LoggedEvent,
    Note,
    RawSource,
    ReadaptError,
    Section,
)
from jobs.incidents.alarms import Alarm, Condition, HealthCheck, Severity


def sections(message: LoggedEvent) -> list[Section]:
    note = Note(at=message.published_at, description="label printed")
    return [Section("Warehouse", [note, Note(None, note.description.upper())])]


def read_thermometer(now: datetime) -> Iterator[Condition]:
    yield Condition("cellar-too-warm", "cellar", Severity.WARN, "The cellar is at 24 °C.")


def forget_parcels(*, user_id: int, email: str) -> None:
    FORGOTTEN.append(email)


FORGOTTEN: list[str] = []
ERASURE_STEPS = [forget_parcels]
DEAD_LETTERS = DeadLetterHooks(
    origin_word="supplier",
    mask=lambda text: text.replace("mch_082", "hidden"),
    raw=lambda attributes: RawSource("the fax", "a fax", "", "jobs.view_deadletter"),
    readapt=lambda dead_letters: [ReadaptError("the fax has faded", is_final=True) for _ in dead_letters],
    superseded=lambda dead_letters: {dead_letter.id for dead_letter in dead_letters},
    describe_loss=lambda dead_letters: "Nothing is lost.",
)
EVENT_HISTORY = EventHistoryHooks(
    origin=lambda message: [Fact("Supplier", "Vinum")],
    sections=sections,
    find=lambda text: [FoundEvent("evt_1", "its parcel")] if text == "parcel-7" else [],
    search_attributes=["parcel"],
    search_hint="a parcel's number",
    limitations=["Labels are deleted after a week."],
)
HEALTH_CHECKS = [
    HealthCheck({"cellar-too-warm": Alarm("The cellar is too warm", Severity.WARN, "deploy")}, read_thermometer)
]
