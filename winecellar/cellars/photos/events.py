"""Defines the command that has a photo read. The photo is not in it, since the log keeps messages for a year."""

from jobs.messages import NewMessage
from pricing.event_schemas import Schema, contract, event

READ_PHOTO = "read_photo"

SCHEMAS: dict[str, Schema] = {
    READ_PHOTO: event(
        READ_PHOTO,
        "1.0",
        "A command: read the label in a photo, and find its wine.",
        {"photo_id": contract("The ID of the photo.", type="integer", minimum=1)},
    ),
}


def read_command(photo_id: int) -> NewMessage:
    return NewMessage(type=READ_PHOTO, key=f"photo:{photo_id}", body={"photo_id": photo_id})
