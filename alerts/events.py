"""The messages that alerts publish, and their schemas."""

from collections.abc import Mapping

from jobs.messages import NewMessage
from pricing.event_schemas import Schema, contract, convenience, event
from pricing.events import LONGEST_ID

# Triggers a check of an alert against current prices. Also published when its condition changes and when it resumes.
# The key is the wine's id, so that it stays in order with the wine's price events.
ALERT_CREATED = "alert.created"
SEND_ALERT_EMAIL = "send_alert_email"
DELIVER_TO_CHANNEL = "deliver_to_channel"  # published once for each attempt
SEND_DIGEST_EMAIL = "send_digest_email"

SCHEMAS: dict[str, Schema] = {
    ALERT_CREATED: event(
        ALERT_CREATED,
        "1.0",
        "An alert is to be compared with the prices now: it is new, was changed, or was resumed.",
        {
            "alert_id": contract("Which alert.", type="integer", minimum=1),
            "wine_id": contract("The wine it watches.", type="string", minLength=1, maxLength=LONGEST_ID),
        },
    ),
    SEND_ALERT_EMAIL: event(
        SEND_ALERT_EMAIL,
        "1.1",
        "A command: send a mail that was decided on.",
        {
            "notification_id": contract("Which decision.", type="integer", minimum=1),
            "alert_id": contract("The alert that it is about.", type="integer", minimum=1),
            "event_id": contract("The event that it was decided on.", type="string", minLength=1),
            "also": convenience(
                "The decisions about the same person's other alerts, which the same email is about.",
                type="array",
                items={"type": "integer", "minimum": 1},
            ),
        },
    ),
    DELIVER_TO_CHANNEL: event(
        DELIVER_TO_CHANNEL,
        "1.0",
        "A command: post a notification to a channel of its owner's; one for each try.",
        {
            "channel_delivery_id": contract("Which notification on which channel.", type="integer", minimum=1),
            "channel_id": contract("The channel.", type="integer", minimum=1),
        },
    ),
    SEND_DIGEST_EMAIL: event(
        SEND_DIGEST_EMAIL,
        "1.0",
        "A command: send a weekly digest.",
        {"digest_id": contract("Which digest.", type="integer", minimum=1)},
    ),
}


def delivery_command(delivery_id: int, channel_id: int, attributes: Mapping[str, str] | None = None) -> NewMessage:
    """Returns the command for one attempt at a delivery."""
    return NewMessage(
        type=DELIVER_TO_CHANNEL,
        key=f"channel:{channel_id}",
        body={"channel_delivery_id": delivery_id, "channel_id": channel_id},
        attributes=attributes or {},
    )
