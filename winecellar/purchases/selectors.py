"""Reads stock, checkouts and purchases for pages."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import Decimal

from django.conf import settings
from django.db.models import Exists, F, OuterRef, Q, QuerySet

from jobs.failed_work import Work, list_queued, select_dead_letters
from pricing.constants import PRICE_CURRENCY, TAX_EXCLUDED
from pricing.countries import country_name
from pricing.models import AnyOffer
from pricing.terms import PLAIN
from winecellar.purchases import labels
from winecellar.purchases.delivery import add_tax, find_missing_parts, format_address, shipping_cost
from winecellar.purchases.events import CALL_OFF_PURCHASE, CHARGE_PURCHASE, REFUND_PURCHASE, SEND_PURCHASE_EMAIL
from winecellar.purchases.models import AWAITS_SHIPPING, Card, Entry, Money, Purchase, Seller, StockItem
from winecellar.purchases.state_machine import CHARGE, ENDED, RESERVES, SOLD, DisputeState, Event, PurchaseState

PAGE_SIZE = 20
ANSWER_WITHIN = timedelta(days=2)  # for a merchant to say whether a cancelled order was shipped
# The states in which a buyer can cancel, besides a paid purchase that is not shipped.
CANCELABLE = RESERVES | {PurchaseState.LAPSED, PurchaseState.CHARGE_UNCLEAR}
# The commands that move a purchase on from a state.
AWAITED_COMMANDS = {
    PurchaseState.CHARGING: [CHARGE_PURCHASE],
    PurchaseState.ASKING: [CHARGE_PURCHASE],
    PurchaseState.LAPSED: [CHARGE_PURCHASE, CALL_OFF_PURCHASE],
    PurchaseState.CALLING_OFF: [CALL_OFF_PURCHASE],
    PurchaseState.REFUNDING: [REFUND_PURCHASE],
    PurchaseState.NOTIFYING: [SEND_PURCHASE_EMAIL],
}


def available_stock(wine_id: str) -> dict[str, StockItem]:
    """Returns the bottles of a wine that can be bought here, by merchant. One query; none without payments."""
    if settings.PAYMENTS is None:
        return {}
    available = StockItem.objects.filter(wine_id=wine_id, wine__retired_at=None, on_hand__gt=F("reserved"))
    return {item.merchant_id: item for item in available.filter(merchant__seller__paused_because="")}


def uses_purchases(user_id: int) -> bool:
    """Returns whether a person can buy here, or has purchases or a card from a time when they could."""
    if settings.PAYMENTS is not None:
        return True
    return Purchase.objects.filter(buyer_id=user_id).exists() or Card.objects.filter(user_id=user_id).exists()


def is_selling(merchant_id: str) -> bool:
    return Seller.objects.filter(merchant=merchant_id, paused_because="").exists()


def get_item(pk: int) -> StockItem:
    """Returns a stock item with the price of its merchant's offer, and with tax. Two queries.

    Raises StockItem.DoesNotExist.
    """
    item, tax_percent = _get_listed_item(pk)
    item.price = add_tax(item.price, tax_percent, item.currency)
    return item


def _get_listed_item(pk: int) -> tuple[StockItem, Decimal]:
    """Returns a stock item with the price that its wine's page shows, and the percentage of tax to add to that."""
    item = StockItem.objects.select_related("wine", "merchant__seller").get(pk=pk)
    offer = AnyOffer.objects.filter(wine=item.wine_id, merchant=item.merchant_id, terms=PLAIN).first()
    if offer and offer.native_price is not None:
        item.price, item.currency = offer.native_price, offer.native_currency
    elif offer:
        item.price, item.currency = offer.price_usd, PRICE_CURRENCY
    has_ended = offer.withdrawn_at is not None if offer else item.counted is not None
    if has_ended:  # the merchant's feeds no longer offer it
        item.on_hand = item.reserved
    if offer and offer.tax == TAX_EXCLUDED and (seller := _seller(item)):
        return item, seller.tax_percent
    return item, Decimal(0)


def _seller(item: StockItem) -> Seller | None:
    return getattr(item.merchant, "seller", None)


@dataclass(frozen=True)
class Checkout:
    """An order before it is placed. `shipping` is None if the merchant does not ship to the country.

    `listed_price`: that of a bottle on the wine's page, to which the item's price may add tax.
    """

    item: StockItem
    listed_price: Decimal
    quantity: int
    ship_to: str
    is_address_incomplete: bool
    country: str
    shipping: Decimal | None

    @property
    def has_seller(self) -> bool:
        seller = _seller(self.item)
        return seller is not None and not seller.paused_because

    @property
    def price(self) -> Decimal:
        """Returns the price of the bottles without shipping."""
        return self.item.price * self.quantity

    @property
    def total(self) -> Decimal:
        return self.price + (self.shipping or 0)

    @property
    def quantities(self) -> range:
        return range(1, min(self.item.free, settings.PURCHASE_MAX_BOTTLES) + 1)


def get_checkout(pk: int, *, quantity: str, address: Mapping[str, str]) -> Checkout:
    """Returns the order of up to `quantity` bottles to an address. Two queries. Raises StockItem.DoesNotExist."""
    item, tax_percent = _get_listed_item(pk)
    listed_price = item.price
    item.price = add_tax(listed_price, tax_percent, item.currency)
    limit = max(min(item.free, settings.PURCHASE_MAX_BOTTLES), 1)
    seller, country = _seller(item), address.get("country", "")
    return Checkout(
        item=item,
        listed_price=listed_price,
        quantity=min(max(int(quantity), 1), limit) if quantity.isascii() and quantity.isdecimal() else 1,
        ship_to=format_address(address),
        is_address_incomplete=bool(find_missing_parts(address)),
        country=country_name(country),
        shipping=shipping_cost(seller.shipping_rates if seller else "", country=country, currency=item.currency),
    )


def select_open_orders(user_id: int) -> QuerySet[Purchase]:
    """Returns a person's orders that can still arrive."""
    is_open = Q(state__in=[state.value for state in CANCELABLE | SOLD], canceled_at=None, arrived_at=None)
    return Purchase.objects.filter(is_open, buyer_id=user_id)


def find_open_order(*, user_id: int, item_id: int) -> Purchase | None:
    """Returns a person's latest open order of this item's wine, from any shop. One query."""
    return select_open_orders(user_id).filter(item__wine__stock=item_id).order_by("-pk").first()


def select_orders_in_doubt(now: datetime) -> QuerySet[Purchase]:
    """Returns the orders of which an operator has to find out whether they were shipped."""
    is_requested = Q(cancel_requested_at__isnull=False)
    in_doubt = Purchase.objects.filter(AWAITS_SHIPPING, is_requested | ~Q(doubt=""), unchecked_since=None)
    # A request that a restore has brought back has no entry, and its email to the merchant may be lost.
    is_logged = Exists(Entry.objects.filter(purchase=OuterRef("pk"), kind=Entry.Kind.CANCELLATION_REQUESTED))
    has_time_to_answer = is_logged & Q(cancel_requested_at__gt=now - ANSWER_WITHIN)
    return in_doubt.exclude(is_requested & (has_time_to_answer | Q(dispute=DisputeState.OPEN.value)))


def get_card(user_id: int) -> Card | None:
    """Returns the card to which purchases are charged. One query."""
    return Card.objects.filter(user_id=user_id).exclude(method_id="").first()


def select_owed_refunds() -> QuerySet[Money]:
    """Returns the failed refunds of purchases that stay sold, until an operator has marked them as paid."""
    failed = Money.objects.filter(kind=Money.Kind.RETURNED, purchase__state__in=[state.value for state in SOLD])
    return failed.filter(settled_at=None)


@dataclass(frozen=True)
class PurchaseStatus:
    """A purchase as its buyer sees it."""

    purchase: Purchase
    entries: list[Entry]
    money: list[Money]
    has_failed_step: bool = False

    @property
    def history(self) -> list[tuple[datetime, str]]:
        return [(entry.at, text) for entry in self.entries if (text := _entry_label(entry))]

    @property
    def state(self) -> PurchaseState:
        return state_for_buyer(self.purchase)

    @property
    def bank_url(self) -> str:
        """Returns the page on which the buyer's bank asks for a confirmation; empty if it does not."""
        return self.purchase.bank_url if self.is_reserved else ""

    @property
    def label(self) -> str:
        if self.has_failed_step and not self.is_bought and not self.purchase.dispute:
            return labels.ON_HOLD
        return status_label(self.purchase)

    @property
    def chip_class(self) -> str:
        return chip_class(self.purchase)

    @property
    def description(self) -> str:
        if self.bank_url:
            return labels.CONFIRM_WITH_BANK_DESCRIPTION
        if self.purchase.dispute == DisputeState.LOST:
            return labels.CHARGED_BACK_DESCRIPTION
        if self.purchase.is_on_hold:
            return labels.ON_HOLD_DESCRIPTION
        if self.purchase.awaits_cancellation:
            return labels.AWAITS_CANCELLATION_DESCRIPTION
        if self.purchase.is_in_doubt and self.is_bought and self.purchase.is_unshipped:
            return labels.BEING_CHECKED_DESCRIPTION
        if self.purchase.dispute == DisputeState.OPEN and self.state is PurchaseState.REFUNDING:
            return labels.REFUND_ON_HOLD_DESCRIPTION
        if self.has_failed_step:
            return labels.FAILED_STEP_DESCRIPTIONS[PurchaseState(self.purchase.state)]
        if self.state is PurchaseState.REFUND_UNCLEAR and self.refunded >= self.purchase.amount:
            return labels.REFUNDED_BY_TEAM_DESCRIPTIONS[PurchaseState.REFUNDED]
        if text := self._undoing_descriptions.get(self.state):
            return text
        if self.state is PurchaseState.COMPLETED:
            return self._delivery_description
        return labels.DESCRIPTIONS[self.state]

    @property
    def answer_by(self) -> datetime | None:
        """Returns until when the merchant has to answer the buyer's cancellation; None if nobody waits for that."""
        requested_at = self.purchase.cancel_requested_at
        if not requested_at or not self.purchase.awaits_cancellation or self.purchase.dispute:
            return None
        return requested_at + ANSWER_WITHIN

    @property
    def _delivery_description(self) -> str:
        if self.purchase.arrived_at:
            return labels.ARRIVED
        if self.purchase.shipped_at and self.purchase.cancel_requested_at:
            return labels.SHIPPED_BEFORE_CANCELLATION
        if self.purchase.shipped_at:
            return labels.ON_THE_WAY
        if not self.purchase.ship_to:
            return labels.TO_BE_ARRANGED
        return labels.TO_BE_SHIPPED

    @property
    def canceled_by(self) -> str:
        """Returns who wanted the cancellation: “buyer”, “merchant” or “team”. Empty if nobody did."""
        cancellation = next((entry for entry in self.entries if entry.event == Event.COMPENSATE), None)
        if cancellation is None:
            return ""
        if any(entry.kind == Entry.Kind.UNDELIVERABLE for entry in self.entries):
            return "merchant"
        if not cancellation.by or self.purchase.cancel_requested_at:
            return "buyer"
        return "team"

    @property
    def _undoing_descriptions(self) -> Mapping[PurchaseState, str]:
        """Returns the texts that say who has cancelled or refunded the order, by state."""
        if self.canceled_by:
            return labels.CANCELED_DESCRIPTIONS[self.canceled_by]
        if not any(entry.state in SOLD for entry in self.entries):
            return {}
        if self.purchase.is_unshipped:
            return labels.CANCELED_DESCRIPTIONS["team"]
        return labels.REFUNDED_BY_TEAM_DESCRIPTIONS

    @property
    def can_arrive(self) -> bool:
        return self.is_bought and self.purchase.arrived_at is None

    @property
    def can_cancel(self) -> bool:
        if self.purchase.is_in_doubt or self.purchase.awaits_cancellation:
            return False
        return self.state in CANCELABLE or (self.is_bought and self.purchase.is_unshipped and not self.purchase.dispute)

    @property
    def is_reserved(self) -> bool:
        return self.state in RESERVES

    @property
    def is_in_progress(self) -> bool:
        return self.state not in ENDED

    @property
    def is_bought(self) -> bool:
        return self.state in SOLD

    @property
    def changes_soon(self) -> bool:
        """Returns whether the state changes without the buyer or their bank, normally within seconds."""
        if self.has_failed_step:
            return False
        return self.is_in_progress and not self.bank_url and self.purchase.dispute != DisputeState.OPEN

    @property
    def can_change(self) -> bool:
        """Returns whether the order has further steps, so that its page should follow it."""
        return self.is_in_progress or self.can_arrive

    @property
    def version(self) -> str:
        """Returns a text that changes whenever the order's page does."""
        return f"{self.label} {len(self.history)} {len(self.money)} {self.can_cancel} {self.has_failed_step}"

    @property
    def refunded(self) -> Decimal:
        signs = {Money.Kind.REFUND.value: 1, Money.Kind.RETURNED.value: -1}
        return sum((signs.get(row.kind, 0) * row.amount for row in self.money), Decimal(0))

    @property
    def owed_refunds(self) -> list[Money]:
        """Makes one query, and none unless a refund has failed."""
        if not any(row.kind == Money.Kind.RETURNED for row in self.money):
            return []
        return list(select_owed_refunds().filter(purchase=self.purchase))

    @property
    def residue(self) -> str:
        """Returns the note about how a refund appears on the buyer's statement; empty without a refund."""
        is_coming = self.state is PurchaseState.REFUNDING and not self.purchase.dispute
        return CHARGE.residue if self.refunded or is_coming else ""


def get_purchase_status(*, user_id: int, pk: int) -> PurchaseStatus:
    """Raises Purchase.DoesNotExist, also for another person's purchase. Three queries, and more during a step."""
    purchase = Purchase.objects.select_related("item").get(pk=pk, buyer_id=user_id)
    money = purchase.money.filter(kind__in=Money.PAID_BY_BUYER + Money.PAID_TO_BUYER)
    return PurchaseStatus(purchase, list(purchase.entries.all()), list(money), _has_failed_step(purchase))


def _has_failed_step(purchase: Purchase) -> bool:
    commands = AWAITED_COMMANDS.get(PurchaseState(purchase.state))
    if commands is None or (purchase.bank_url and purchase.state in RESERVES):  # then the buyer is next
        return False
    work = Work(commands, key=f"purchase:{purchase.pk}")
    return select_dead_letters(work).exists() and not list_queued(work)


def find_purchase(*, user_id: int, reference: str) -> Purchase | None:
    """Returns a person's purchase with this reference."""
    if not reference.isprintable():
        return None
    return Purchase.objects.filter(buyer_id=user_id, reference=reference).first()


def state_for_buyer(purchase: Purchase) -> PurchaseState:
    """Returns the state to show. A canceled purchase counts as being refunded, even before the refund has started."""
    is_canceled = purchase.state in SOLD and not purchase.is_bought
    return PurchaseState.REFUNDING if is_canceled else PurchaseState(purchase.state)


def status_label(purchase: Purchase) -> str:
    """Returns the state of a purchase for its buyer, from the payment to the delivery."""
    if purchase.dispute == DisputeState.LOST:
        return labels.CHARGED_BACK
    if purchase.bank_url and purchase.state in RESERVES:
        return labels.CONFIRM_WITH_BANK
    if _is_held(purchase):
        return labels.ON_HOLD
    if purchase.is_bought and (purchase.arrived_at or purchase.shipped_at):
        return labels.DELIVERED if purchase.arrived_at else labels.SHIPPED
    return labels.STATES[state_for_buyer(purchase)]


def chip_class(purchase: Purchase) -> str:
    if purchase.dispute == DisputeState.LOST:
        return ""
    return "pending" if _is_held(purchase) else labels.CHIP_CLASSES[state_for_buyer(purchase)]


def _is_held(purchase: Purchase) -> bool:
    return purchase.is_on_hold or purchase.is_being_checked or purchase.awaits_cancellation


def _entry_label(entry: Entry) -> str:
    """Returns a log entry's text for the buyer; empty for entries that only operators need."""
    if entry.kind == Entry.Kind.STARTED:
        return labels.RESERVED
    if entry.kind in labels.DELIVERY_ENTRIES:
        return labels.DELIVERY_ENTRIES[entry.kind]
    if entry.event == Event.COMPENSATE and not entry.by:
        return labels.CANCELED_BY_BUYER
    if entry.event == Event.COMPENSATE and entry.by == Entry.BY_MERCHANT:
        return labels.CANCELED_BY_MERCHANT
    if entry.kind in (Entry.Kind.CHANGED, Entry.Kind.DISPUTE) or entry.event == Event.NO_ANSWER:
        return labels.EVENTS[Event(entry.event)]
    return ""


@dataclass(frozen=True)
class PurchaseHistory:
    purchases: list[tuple[Purchase, str, str]]  # each with its state's label and CSS class
    next_before: int | None  # the `before` of the next page


def list_purchases(*, user_id: int, before: int | None) -> PurchaseHistory:
    """Returns a page of a person's purchases, the newest first. One query."""
    purchases = Purchase.objects.filter(buyer_id=user_id)
    if before is not None:
        purchases = purchases.filter(pk__lt=before)
    found = list(purchases.order_by("-pk")[: PAGE_SIZE + 1])
    page = [(purchase, status_label(purchase), chip_class(purchase)) for purchase in found[:PAGE_SIZE]]
    return PurchaseHistory(page, page[-1][0].pk if len(found) > PAGE_SIZE else None)


def list_deliveries(user_id: int | None) -> list[tuple[Purchase, str]]:
    """Returns a person's paid purchases that have not arrived, with their state. One query.

    Those without a delivery address are left out: their arrival is not recorded.
    """
    sold = Purchase.objects.filter(buyer_id=user_id, state__in=[state.value for state in SOLD], canceled_at=None)
    on_the_way = sold.filter(arrived_at=None).exclude(ship_to="", shipped_at=None).order_by("pk")
    return [(purchase, status_label(purchase)) for purchase in on_the_way]
