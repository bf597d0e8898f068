"""Defines the commands of a purchase. Their bodies hold ids only, no addresses or amounts.

The subscription `purchase-payment` handles the first four, `purchase-mail` the others. Emails that earlier releases do
not know have a command of their own, which waits for a newer worker.
"""

from pricing.event_schemas import Schema, contract, event

CHARGE_PURCHASE = "charge_purchase"
CALL_OFF_PURCHASE = "call_off_purchase"
REFUND_PURCHASE = "refund_purchase"
CHECK_PAYMENT = "check_payment"
SEND_PURCHASE_EMAIL = "send_purchase_email"
SEND_DELIVERY_EMAIL = "send_delivery_email"


def _command(name: str, description: str) -> Schema:
    return event(
        name,
        "1.1",
        f"{description} The details are stored with the purchase.",
        {"purchase_id": contract("The ID of the purchase.", type="integer", minimum=1)},
    )


SCHEMAS: dict[str, Schema] = {
    CHARGE_PURCHASE: _command(CHARGE_PURCHASE, "A command: charge the buyer through the payment provider."),
    CALL_OFF_PURCHASE: _command(CALL_OFF_PURCHASE, "A command: cancel a charge, or confirm that it was already made."),
    REFUND_PURCHASE: _command(REFUND_PURCHASE, "A command: refund the buyer through the payment provider."),
    CHECK_PAYMENT: _command(CHECK_PAYMENT, "A command: get a payment's status from the provider without changing it."),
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
}
