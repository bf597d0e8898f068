"""Holds the texts about purchases that are not in templates, for buyers, merchants and operators. Pure."""

from __future__ import annotations

from winecellar.purchases.state_machine import Event, PurchaseState

# For lists.
STATES = {
    PurchaseState.CHARGING: "Payment in progress",
    PurchaseState.ASKING: "Waiting for payment",
    PurchaseState.LAPSED: "Checking the payment",
    PurchaseState.CALLING_OFF: "Being cancelled",
    PurchaseState.NOTIFYING: "Paid",
    PurchaseState.REFUNDING: "Refund in progress",
    PurchaseState.CHARGE_UNCLEAR: "Under review",
    PurchaseState.REFUND_UNCLEAR: "Under review",
    PurchaseState.COMPLETED: "Paid",
    PurchaseState.RELEASED: "Not charged",
    PurchaseState.REFUNDED: "Refunded",
    PurchaseState.RESOLVED: "Resolved by our team",
}
# For the purchase's page.
PAYMENT_STEP_FAILED = (
    "We couldn’t complete the payment because of an error on our side. You can wait for our team, or cancel the order."
)
FAILED_STEP_DESCRIPTIONS = {
    PurchaseState.CHARGING: PAYMENT_STEP_FAILED,
    PurchaseState.ASKING: PAYMENT_STEP_FAILED,
    PurchaseState.LAPSED: PAYMENT_STEP_FAILED,
    PurchaseState.CALLING_OFF: (
        "We couldn’t complete the cancellation because of an error on our side. Our team will take care of it. If your "
        "card was charged, you get a full refund."
    ),
    PurchaseState.REFUNDING: (
        "We couldn’t send your refund because of an error on our side. Our team will take care of it."
    ),
    PurchaseState.NOTIFYING: (
        "Your order is paid, but we couldn’t send an email about it. Our team will take care of it."
    ),
}
DESCRIPTIONS = {
    PurchaseState.CHARGING: "We are charging your card. This usually takes a few seconds.",
    PurchaseState.ASKING: (
        "The payment is taking longer than usual. You don’t need to do anything. You won’t be charged twice."
    ),
    PurchaseState.LAPSED: (
        "The payment provider didn’t answer in time. If your card was charged, you get the bottles, or a full refund "
        "if they are sold out. You don’t need to do anything."
    ),
    PurchaseState.CALLING_OFF: "This purchase is being cancelled. If your card was charged, you get a full refund.",
    PurchaseState.NOTIFYING: "Your order is paid. We are emailing you and the shop.",
    PurchaseState.REFUNDING: (
        "Your card was charged, but your order didn’t go through. We are refunding the full amount."
    ),
    PurchaseState.CHARGE_UNCLEAR: (
        "We don’t know yet whether your card was charged. Our team is checking with the payment provider. If it was, "
        "you get a full refund."
    ),
    PurchaseState.REFUND_UNCLEAR: "Your refund did not go through. Our team is taking care of it.",
    PurchaseState.COMPLETED: "Your order is paid.",
    PurchaseState.RELEASED: "Your order didn’t go through, and your card was not charged.",
    PurchaseState.REFUNDED: "Your order didn’t go through. We refunded the full amount.",
    PurchaseState.RESOLVED: "Our team has resolved this purchase. If you have questions, reply to any of our emails.",
}
SHIPPED, DELIVERED = "Shipped", "Delivered"
TO_BE_SHIPPED = "Your order is paid. The shop will send it to your address."
TO_BE_ARRANGED = "Your order is paid. The shop will email you to arrange the delivery."
ON_THE_WAY = "The shop has shipped your order."
ARRIVED = "Your order has arrived."
SHIPPED_BEFORE_CANCELLATION = f"{ON_THE_WAY} It was too late to cancel it."
UNDELIVERABLE = "The shop can’t deliver this order."
# By who wanted the cancellation.
CANCELED_DESCRIPTIONS = {
    "buyer": {
        PurchaseState.REFUNDING: "You cancelled this order. We are refunding the full amount.",
        PurchaseState.REFUNDED: "You cancelled this order. We refunded the full amount.",
        PurchaseState.RELEASED: "You cancelled this order. Your card was not charged.",
    },
    "merchant": {
        PurchaseState.REFUNDING: f"{UNDELIVERABLE} We are refunding the full amount.",
        PurchaseState.REFUNDED: f"{UNDELIVERABLE} We refunded the full amount.",
    },
    "team": {
        PurchaseState.REFUNDING: "Our team cancelled this order. We are refunding the full amount.",
        PurchaseState.REFUNDED: "Our team cancelled this order. We refunded the full amount.",
        PurchaseState.RELEASED: "Our team cancelled this order. Your card was not charged.",
    },
}
AWAITS_CANCELLATION_DESCRIPTION = (
    "You asked to cancel this order. You get a full refund as soon as the shop confirms that it hasn’t shipped it. "
    "We’ll email you either way."
)
ON_HOLD, CHARGED_BACK = "On hold", "Charged back"
ON_HOLD_DESCRIPTION = "You disputed this charge with your bank. The order is on hold until your bank has decided."
BEING_CHECKED_DESCRIPTION = "We are checking the status of this order. You can’t cancel it until we have finished."
REFUND_ON_HOLD_DESCRIPTION = (
    "This order is cancelled. You disputed the charge with your bank, so we can’t refund it until your bank has "
    "decided. You get the money back either way."
)
CHARGED_BACK_DESCRIPTION = "You disputed this charge, and your bank returned the money."
REFUNDED_BY_TEAM_DESCRIPTIONS = {
    PurchaseState.REFUNDING: "Our team is refunding the full amount.",
    PurchaseState.REFUNDED: "Our team refunded the full amount.",
}
RESERVED = "The bottles were reserved"
ORDER_CANCELED = "Order cancelled. If your card was charged, you get a full refund."
ARRIVAL_UNDONE = "The order is open again."
ARRIVAL_UNDONE_WITH_BOTTLES = "The order is open again, and we removed its bottles from your cellar."
ARRIVAL_NOT_UNDONE = "You can’t undo this arrival, because you have changed its bottles in your cellar."
TOO_LATE_TO_CANCEL = "This order can’t be cancelled now."
CONFIRM_WITH_BANK = "Waiting for your confirmation"
CONFIRM_WITH_BANK_DESCRIPTION = (
    "Your bank asks you to confirm this payment. If you just did, this page will show it in a moment."
)
CHIP_CLASSES = {
    **dict.fromkeys(PurchaseState, "pending"),
    PurchaseState.NOTIFYING: "fired",
    PurchaseState.COMPLETED: "fired",
    PurchaseState.RELEASED: "",
    PurchaseState.REFUNDED: "",
    PurchaseState.RESOLVED: "",
}
# Below the price, when buying is refused.
TOTAL_CHANGED = "The total has changed. Nothing was bought. Please check the new total."
ADDRESS_CHANGED = "Your delivery address has changed. Nothing was bought. Please check it."
CARD_CHANGED = "Your card has changed. Nothing was bought. Please check it."
ALREADY_ORDERED = "You have already ordered this wine, so we didn’t order it again."
NOT_SHIPPED = "{shop} doesn’t ship to your country. Nothing was bought."
SOLD_OUT = "This wine has just sold out. Nothing was bought."
ONE_LEFT = "Only 1 bottle is left. Nothing was bought."
FEW_LEFT = "Only {count} bottles are left. Nothing was bought."
NO_AGE = "Please confirm your age. Nothing was bought."
BAD_FORM = "Please check your order. Nothing was bought."
BAD_TOKEN = "Please reload the page and try again."  # noqa: S105  # not a secret
NO_PAYMENTS = "You can’t buy wine at the moment. Nothing was bought."
EMAIL_UNCONFIRMED = "Please confirm your email address first."
NO_CARD = "Add a card first."
NO_ADDRESS = "Add a delivery address first."
WINE_RETIRED = "This wine is no longer available."
BAD_QUANTITY = "You can buy 1 to {maximum} bottles at once."
CHANGE_QUANTITY = "Nothing was bought. Choose another number of bottles."
TOO_MANY_UNPAID = "Some of your orders are not paid yet. Please wait until one of them is finished."
TOO_MANY_TODAY = "You have reached the limit of orders for one day. Nothing was bought. Please try again tomorrow."
TOO_MANY_UNDONE = (
    "Too many of your recent orders were declined or cancelled. Nothing was bought. Please try again tomorrow."
)
NO_SELLER = "{shop} isn’t taking orders here at the moment. Nothing was bought."
# Why a charge was declined.
DECLINED = "Your bank declined the charge."
INSUFFICIENT_FUNDS = "Your card has insufficient funds."
CARD_EXPIRED = "Your card has expired."
NOT_CONFIRMED = "Your bank did not confirm the payment."
UNKNOWN_CARD = "This card is no longer on file. Please add it again."
SHOP_UNPAYABLE = "The shop can’t accept payments at the moment."
NOT_IN_TIME = "The payment wasn’t confirmed before your reservation ended."
GONE_MEANWHILE = "The bottles were no longer available."
# Why an order has failed, by the states before and after.
FAILURE_REASONS = {
    (PurchaseState.CHARGING, PurchaseState.RELEASED): "The payment was cancelled.",
    (PurchaseState.ASKING, PurchaseState.RELEASED): "The payment was cancelled.",
    (PurchaseState.LAPSED, PurchaseState.RELEASED): NOT_IN_TIME,
    (PurchaseState.CHARGE_UNCLEAR, PurchaseState.RELEASED): NOT_IN_TIME,
    (PurchaseState.CHARGE_UNCLEAR, PurchaseState.REFUNDING): NOT_IN_TIME,
    (PurchaseState.CHARGING, PurchaseState.REFUNDING): GONE_MEANWHILE,
    (PurchaseState.ASKING, PurchaseState.REFUNDING): GONE_MEANWHILE,
    (PurchaseState.LAPSED, PurchaseState.REFUNDING): GONE_MEANWHILE,
}
# After changing the address or the card.
ADDRESS_SAVED = "Delivery address saved."
OPEN_ORDERS_KEEP_ADDRESS = (
    "Orders that you have already placed keep their address. To have one sent elsewhere, cancel it before it is "
    "shipped, and order again."
)
PAYMENT_UNAVAILABLE = "The payment provider is unavailable. Nothing was changed. Please try again in a minute."
CARD_ADDED = "Card added: {card}."
NO_CARD_ADDED = "No card was added."
CARD_REMOVED = "Your card was removed. Orders in progress are still charged to it."
# For the log.
CANCELED_BY_BUYER = "You cancelled the order"
CANCELED_BY_MERCHANT = "The shop cancelled the order"
DELIVERY_ENTRIES = {
    "shipped": "The shop shipped the order",
    "tracking": "The shop corrected the tracking number",
    "arrived": "The order arrived",
    "unarrived": "You said that the order hasn’t arrived",
    "requested": "You asked to cancel the order",
    "no_bottles": "The shop said that it can’t deliver",
    "paid": "Our team settled the failed refund",
}
EVENTS = {
    Event.CHARGED: "Your card was charged",
    Event.DECLINED: "Your card was declined",
    Event.CANCELLED: "The charge was cancelled",
    Event.PENDING: "The payment is still in progress",
    Event.NO_ANSWER: "We are waiting for the payment provider",
    Event.REFUND_MADE: "The money was refunded",
    Event.REFUND_FAILED: "The refund did not go through",
    Event.NOTIFIED: "The emails were sent",
    Event.RESERVATION_EXPIRED: "The reservation expired",
    Event.ESCALATED: "The payment was sent to our team for review",
    Event.RESUME: "Our team resumed the purchase",
    Event.COMPENSATE: "Our team cancelled the purchase",
    Event.RESOLVE: "Our team resolved the purchase",
    Event.CHECKED: "We checked the payment",
    Event.DISPUTE_OPENED: "Your bank opened a dispute",
    Event.DISPUTE_WON: "Your bank closed the dispute, and the charge stands",
    Event.DISPUTE_LOST: "Your bank decided the dispute in your favour",
}
# By PurchaseMail.Kind.
EMAIL_SUBJECTS = {
    "bought": "Your order: {bottles} of {wine}, {total}",
    "sold": "Sold: {bottles} of {wine}, {total}",
    "refunded": "Your refund: {refund} for {bottles} of {wine}",
    "shipped": "Shipped: {bottles} of {wine}",
    "tracking": "New tracking number: {bottles} of {wine}",
    "canceled": "Cancelled, please don’t ship: {bottles} of {wine}",
    "confirm": "Please confirm your payment: {total} for {bottles} of {wine}",
    "failed": "Your order didn’t go through: {bottles} of {wine}",
    "credited": "Your refund: {refund} for {bottles} of {wine}",
    "held": "On hold, please don’t ship yet: {bottles} of {wine}",
    "resumed": "Please ship: {bottles} of {wine}",
    "chargeback": "Payment taken back: {bottles} of {wine}",
    "repaid": "Refunded to the buyer: {bottles} of {wine}",
    "requested": "Please don’t ship, the buyer wants to cancel: {bottles} of {wine}",
    "unrefunded": "Your refund didn’t go through: {refund} for {bottles} of {wine}",
}
TRACKING_REMOVED_SUBJECT = "Tracking number removed: {bottles} of {wine}"
# The heading, the text and the button of the emails in purchases/mail/notice.txt and notice.html.
NOTICES = {
    "confirm": (
        "Waiting for your confirmation",
        "Your bank asks you to confirm the payment of {total} to {shop}. We keep the bottles for you for {reserved} "
        "after your order. You won’t be charged unless you confirm.",
        "Confirm payment",
    ),
    "failed": (
        "Not charged",
        "Your order from {shop} didn’t go through, and your card was not charged. {reason}",
        "View order",
    ),
    "credited": (
        "Refunded",
        "We refunded {refund} of the {total} that you paid for your order from {shop}. {in_all}{residue}",
        "View order",
    ),
    "held": (
        "On hold",
        "The buyer disputes the payment of {total} with their bank. Please don’t send the bottles until we email you "
        "again. If you have already sent them, reply with the tracking number.",
        "",
    ),
    "resumed": (
        "No longer on hold",
        "The dispute has ended, and the order is paid. Please send the bottles to the address in our first email.",
        "Confirm shipping",
    ),
    "chargeback": (
        "Payment taken back",
        "The buyer disputed the payment of {total}, and their bank returned the money to them. {reversal}",
        "",
    ),
    "repaid": ("Refunded to the buyer", "{unshipped}We refunded the buyer the full {total}. {reversal}", ""),
    "requested": (
        "The buyer wants to cancel",
        "Please don’t send the bottles, and tell us whether you have already shipped them. If you haven’t, we cancel "
        "the order and refund the buyer. If you have, the order stands.",
        "Answer now",
    ),
    "unrefunded": (
        "Refund failed",
        "{undeliverable}Our refund of {refund} for your order from {shop} didn’t reach your card. "
        "Our team is taking care of it.",
        "View order",
    ),
}
REFUNDED_IN_ALL = "With our earlier refunds, that makes {refunded}. "
# Orders without a delivery address have no confirmation of shipping.
UNSHIPPED_NOTE = "If you haven’t sent the bottles yet, please don’t. "
REVERSAL_NOTE = "We take your share of it back from your Stripe account."
ERASED_BUYER = "unknown: the account was erased"
# For operators.
ACTION_DONE = {
    Event.RESUME: "Purchase {reference} was resumed.",
    Event.COMPENSATE: "Purchase {reference} was cancelled.",
    Event.RESOLVE: "Purchase {reference} was marked as resolved.",
}
REFUND_MARKED = "The failed refund of purchase {reference} was marked as paid."
CHANGED_MEANWHILE = "Nothing was saved, because this purchase changed while you had the page open."
PAUSED_MEANWHILE = "This seller was paused while you had the page open, and stays paused: {reason}"
BELOW_RESERVED = "{count} bottles are reserved for payments in progress. Enter at least this number."
ONE_NEEDS_DECISION = "1 purchase needs a decision. It has been waiting for {age}."
MANY_NEED_DECISION = "{count:,} purchases need a decision. The oldest has been waiting for {age}."
STUCK = "{purchases} in state {state}. The oldest has been waiting for {age}."
DISPUTE_STATES = {"open": "The buyer disputes the charge.", "lost": "The buyer’s bank has taken the money back."}
MERCHANT_ALARMS = {
    "order-unsent": "The merchant did not get the email about {orders}. The oldest was placed {age} ago.",
    "order-unshipped": "The merchant has not confirmed shipping {orders}. The oldest was placed {age} ago.",
    "order-unchecked": "The provider has not confirmed the payment of {orders}. The oldest was placed {age} ago.",
    "order-in-doubt": "We don’t know whether to ship or refund {orders}. The oldest was placed {age} ago.",
    "transfer-unsettled": "The merchant holds too much or too little for {orders}. The oldest was placed {age} ago.",
}
LOST_PAYMENTS = "Buyers were charged for {orders} that the database does not have."
ORDERS_HELD = "Nobody can ship or cancel {orders} until the running site has checked with the payment provider."
NONE_HELD = "There are no open orders."
NOT_CHECKED_YET = "The provider has not confirmed this purchase’s payment yet, so it cannot be cancelled."
ACCOUNT_REFUSED = "Stripe refused a payment to the connected account: {error}."
ORDER_EMAIL_REFUSED = "The mail server refused an email about order {reference}."
ORDERS_SENT_AGAIN = "We are emailing the merchant about {orders} that did not reach them."
NOT_FOR_SALE = (
    "These bottles are not for sale until the merchant has a seller that is not paused. See Sellers in the admin."
)
DISPUTED = "The buyer disputes the charge for {reference}. Respond in the provider’s dashboard."
DISPUTED_WITH_DEADLINE = "The buyer disputes the charge for {reference}. Respond by {deadline}."


# --- Form fields and their errors ---------------------------------------------------------------------------------

INVALID_SHIPPING_RATE = "“{line}” is not a shipping rate. Enter the country codes and the cost, such as DE: 9.90 EUR."
ADDRESS_PART_NEEDED = "Addresses in this country need this."
OF_AGE = "I am old enough to buy alcohol where I live."
AMOUNT_TOO_PRECISE = "Amounts in {currency} must be multiples of {smallest}."
AMOUNT_OUT_OF_RANGE = "The amount must be above 0 and at most {maximum} {currency}."
AMOUNT_TOO_SMALL = "Card payments must be at least {minimum} {currency}."
WINE_NOT_LISTED = "This wine is no longer listed."
ENTER_NAME = "Enter your name."
ENTER_REASON = "Enter a reason. It is saved with the purchase."
