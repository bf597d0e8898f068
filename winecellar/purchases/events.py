"""Defines the commands of a purchase. Their bodies hold ids only, no addresses or amounts.

The subscription `purchase-payment` handles the first five, `purchase-mail` the others. Give new work a command of its
own, so that it waits for a worker that knows it.
"""

from pricing.event_schemas import Schema, contract, event

CHARGE_PURCHASE = "charge_purchase"
CALL_OFF_PURCHASE = "call_off_purchase"
REFUND_PURCHASE = "refund_purchase"
CHECK_PAYMENT = "check_payment"
RECONCILE_PAYMENT = "reconcile_payment"
SEND_PURCHASE_EMAIL = "send_purchase_email"
SEND_DELIVERY_EMAIL = "send_delivery_email"
SEND_PAYMENT_EMAIL = "send_payment_email"
SEND_REFUND_EMAIL = "send_refund_email"
SEND_CANCELLATION_EMAIL = "send_cancellation_email"


def _command(name: str, description: str, version: str = "1.1") -> Schema:
    return event(
        name,
        version,
        f"{description} The details are stored with the purchase.",
        {"purchase_id": contract("The ID of the purchase.", type="integer", minimum=1)},
    )


SCHEMAS: dict[str, Schema] = {
    CHARGE_PURCHASE: _command(CHARGE_PURCHASE, "A command: charge the buyer through the payment provider."),
    CALL_OFF_PURCHASE: _command(CALL_OFF_PURCHASE, "A command: cancel a charge, or confirm that it was already made."),
    REFUND_PURCHASE: _command(REFUND_PURCHASE, "A command: refund the buyer through the payment provider."),
    CHECK_PAYMENT: _command(CHECK_PAYMENT, "A command: get a payment's status from the provider without changing it."),
    RECONCILE_PAYMENT: _command(
        RECONCILE_PAYMENT, "A command: check a payment, and take the merchant's share of returned money back.", "1.0"
    ),
    SEND_PURCHASE_EMAIL: event(
        SEND_PURCHASE_EMAIL,
        "1.1",
        "A command: send an email about a purchase. The message does not contain the email.",
        {"purchase_mail_id": contract("The ID of the email.", type="integer", minimum=1)},
    ),
    SEND_DELIVERY_EMAIL: event(
        SEND_DELIVERY_EMAIL,
        "1.1",
        "A command: send an email about the delivery of a purchase. The message does not contain the email.",
        {"purchase_mail_id": contract("The ID of the email.", type="integer", minimum=1)},
    ),
    SEND_PAYMENT_EMAIL: event(
        SEND_PAYMENT_EMAIL,
        "1.0",
        "A command: send an email about the payment of a purchase. The message does not contain the email.",
        {"purchase_mail_id": contract("The ID of the email.", type="integer", minimum=1)},
    ),
    SEND_REFUND_EMAIL: event(
        SEND_REFUND_EMAIL,
        "1.0",
        "A command: email a merchant about the refund of a shipped order. The message does not contain the email.",
        {"purchase_mail_id": contract("The ID of the email.", type="integer", minimum=1)},
    ),
    SEND_CANCELLATION_EMAIL: event(
        SEND_CANCELLATION_EMAIL,
        "1.0",
        "A command: send an email about a wish to cancel or a failed refund. The message does not contain the email.",
        {"purchase_mail_id": contract("The ID of the email.", type="integer", minimum=1)},
    ),
}
