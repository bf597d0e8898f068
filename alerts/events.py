"""Defines the messages that alerts publish, and their schemas."""

from collections.abc import Mapping

from jobs.messages import NewMessage
from pricing.event_schemas import Schema, contract, convenience, event
from pricing.events import LONGEST_ID
from pricing.times import TIME_PATTERN

# Triggers a check of an alert against current prices. Also published when its condition changes and when it resumes.
# The key is the wine's id, so that it stays in order with the wine's price events.
ALERT_CREATED = "alert.created"
CHECK_SEARCH = "check_search"  # the same for an alert for a search
SEND_ALERT_EMAIL = "send_alert_email"
SEND_WINE_LIST_EMAIL = "send_wine_list_email"
REPORT_NOTIFICATIONS = "report_notifications"
DELIVER_TO_CHANNEL = "deliver_to_channel"  # published once for each attempt
SEND_DIGEST_EMAIL = "send_digest_email"
# No longer published, but handled where they are still queued.
REPORT_FOUND_WINES = "report_found_wines"
SEND_FOUND_WINES_EMAIL = "send_found_wines_email"

REPORT_FIELDS = {
    "merchant_id": contract("The ID of the merchant.", type="string", minLength=1, maxLength=LONGEST_ID),
    "step": contract("What it waits for: the import, or a subscription.", type="string"),
    "since": contract("Since when it waits for that.", type="string", pattern=TIME_PATTERN),
}
WINE_LIST_FIELDS = {
    "notification_id": contract("The ID of the best wine's notification.", type="integer", minimum=1),
    "also": contract(
        "The IDs of the other wines' notifications, the best first.",
        type="array",
        items={"type": "integer", "minimum": 1},
    ),
}
SCHEMAS: dict[str, Schema] = {
    ALERT_CREATED: event(
        ALERT_CREATED,
        "1.1",
        "An alert was created, changed or resumed, and must be checked against current prices.",
        {
            "alert_id": contract("The ID of the alert.", type="integer", minimum=1),
            "wine_id": contract("The ID of the alert's wine.", type="string", minLength=1, maxLength=LONGEST_ID),
        },
    ),
    SEND_ALERT_EMAIL: event(
        SEND_ALERT_EMAIL,
        "1.2",
        "A command: send the email for a triggered alert.",
        {
            "notification_id": contract("The ID of the notification.", type="integer", minimum=1),
            "alert_id": contract("The ID of the alert.", type="integer", minimum=1),
            "event_id": contract("The ID of the event that triggered the alert.", type="string", minLength=1),
            "also": convenience(
                "The IDs of the notifications for the user's other alerts that this email also covers.",
                type="array",
                items={"type": "integer", "minimum": 1},
            ),
        },
    ),
    CHECK_SEARCH: event(
        CHECK_SEARCH,
        "1.0",
        "A command: compare a new, changed or resumed alert for a search with the wines that it covers.",
        {
            "alert_id": contract("The ID of the alert.", type="integer", minimum=1),
            "after": convenience("The last wine that an earlier command has compared.", type="string"),
        },
    ),
    REPORT_NOTIFICATIONS: event(
        REPORT_NOTIFICATIONS,
        "1.0",
        "A command: report the notifications that a merchant's list has brought, once all of it has been matched.",
        REPORT_FIELDS,
    ),
    SEND_WINE_LIST_EMAIL: event(
        SEND_WINE_LIST_EMAIL,
        "1.0",
        "A command: send one email about several wines, whichever of a user's alerts they meet.",
        WINE_LIST_FIELDS,
    ),
    REPORT_FOUND_WINES: event(
        REPORT_FOUND_WINES,
        "1.0",
        "A command: report the wines that alerts have found at a merchant, once its whole list has been compared.",
        REPORT_FIELDS,
    ),
    SEND_FOUND_WINES_EMAIL: event(
        SEND_FOUND_WINES_EMAIL,
        "1.0",
        "A command: send one email about the wines that a user's alerts have found.",
        WINE_LIST_FIELDS,
    ),
    DELIVER_TO_CHANNEL: event(
        DELIVER_TO_CHANNEL,
        "1.1",
        "A command: post a notification to one of the user's channels. Each attempt has its own command.",
        {
            "channel_delivery_id": contract("The ID of the delivery to the channel.", type="integer", minimum=1),
            "channel_id": contract("The ID of the channel.", type="integer", minimum=1),
        },
    ),
    SEND_DIGEST_EMAIL: event(
        SEND_DIGEST_EMAIL,
        "1.1",
        "A command: send a digest email.",
        {"digest_id": contract("The ID of the digest.", type="integer", minimum=1)},
    ),
}


def check_search_command(alert_id: int, *, after: str = "") -> NewMessage:
    return NewMessage(type=CHECK_SEARCH, key=f"alert:{alert_id}", body={"alert_id": alert_id, "after": after})


def delivery_command(delivery_id: int, channel_id: int, attributes: Mapping[str, str] | None = None) -> NewMessage:
    """Returns the command for one attempt at a delivery."""
    return NewMessage(
        type=DELIVER_TO_CHANNEL,
        key=f"channel:{channel_id}",
        body={"channel_delivery_id": delivery_id, "channel_id": channel_id},
        attributes=attributes or {},
    )
