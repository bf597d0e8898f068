"""Checks the purchases of a run: the buyers' history, both ledgers, the stock and the emails. Uses no database.

checks.py runs these with its own checks. Each returns a sentence for each violation.
"""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any

SOLD = {"notifying", "completed"}
RESERVES = {"charging", "asking"}
FOR_A_PERSON = {"charge_unclear", "refund_unclear"}
WITHOUT_MONEY = {"released", "refunded"}
ENDED = {"completed", "released", "refunded", "resolved"}
# Valid reasons to refuse a purchase. With any other reason a valid request was refused.
GOOD_REASONS = re.compile(
    r"This wine has just sold out|Only \d+ bottles? (is|are) left|Some of your orders are not paid yet"
    r"|The total has changed"  # merchants send new prices all the time
    r"|You have already ordered this wine"  # several buyers use one account
)
ERASED_REASONS = re.compile(r"Add a card first|Please confirm your email address first")
# The states of a purchase in which each kind of email is true. A bank may return a refund after its email.
NOT_SOLD = {"refunded", "refund_unclear", "refunding", "resolved"}
TRUE_IN = {
    **{"bought": SOLD, "sold": SOLD, "shipped": SOLD, "refunded": NOT_SOLD, "canceled": NOT_SOLD},
    **{"failed": {"released"}, "held": SOLD, "resumed": SOLD, "chargeback": SOLD},
    **{"requested": SOLD, "unrefunded": NOT_SOLD, "credited": NOT_SOLD},
}
BEFORE_CANCELING = ("bought", "sold", "held", "resumed", "requested")
# The sign of each kind of movement: for what the buyer has paid, and for what the merchant holds.
SIGN = {"charge": 1, "refund": -1, "returned": 1, "chargeback": -1, "reinstated": 1}
MERCHANT_SIGN = {"transfer": 1, "reversal": -1, "commission": -1, "rebate": 1}


@dataclass(frozen=True)
class Order:
    """What a buyer confirmed. `purchase`: the id in the response."""

    token: str
    item: int
    quantity: int
    total: Decimal
    purchase: int | None = None


@dataclass(frozen=True)
class FinalPurchase:
    """A purchase in its final state. `changes`: (previous state, state) from its log, in order."""

    id: int
    reference: str
    token: str
    item: int
    quantity: int
    amount: Decimal
    currency: str
    state: str
    has_buyer: bool = True
    changes: tuple[tuple[str, str], ...] = ()
    is_shipped: bool = False
    is_charged_back: bool = False
    is_unshipped: bool = False
    commission: Decimal | None = None  # None without a connected account

    @property
    def is_paid(self) -> bool:
        return self.state in SOLD and not self.is_charged_back

    @property
    def is_canceled(self) -> bool:
        """Whether it was paid and reported, and canceled afterwards."""
        return any(before in SOLD and after == "refunding" for before, after in self.changes)


@dataclass(frozen=True)
class Movement:
    """Money that moved, with a kind of SIGN or MERCHANT_SIGN."""

    kind: str
    reference: str
    amount: Decimal
    currency: str


@dataclass(frozen=True)
class Stock:
    """The bottles of one item: at the start, not sold, and reserved."""

    at_first: int
    on_hand: int
    reserved: int


Decided = tuple[str, int, str]  # by whom, which purchase, which action


@dataclass
class SalesHistory:
    """The requests of buyers and operators and their responses, by the form's token."""

    acknowledged: dict[str, Order] = field(default_factory=dict)
    refused: set[str] = field(default_factory=set)  # refused without an unknown response before
    refusals: list[tuple[int, str]] = field(default_factory=list)  # user, reason
    perhaps_erased: set[int] = field(default_factory=set)
    decided: list[Decided] = field(default_factory=list)
    perhaps_decided: list[Decided] = field(default_factory=list)
    _asked: dict[str, Order] = field(default_factory=dict)
    _unsure: set[str] = field(default_factory=set)

    def take(self, line: Mapping[str, Any]) -> None:
        """Adds one line of the history."""
        how, id_ = line["is"], line["id"]
        match line["what"], how:
            case "erase", _:
                self.perhaps_erased.add(int(id_))
            case "buy", "invoke":
                self._asked[id_] = Order(id_, line["item"], line["quantity"], Decimal(line["total"]))
            case "buy", "unknown":
                self._unsure.add(id_)
            case "buy", "ok":
                asked = self._asked[id_]
                self.acknowledged[id_] = Order(id_, asked.item, asked.quantity, asked.total, line["purchase"])
            case "buy", "fail":
                self.refusals.append((line["user"], line["why"]))
                if id_ not in self._unsure:
                    self.refused.add(id_)
            case "look at stock", "fail":
                self.refusals.append((line["user"], line["why"]))
            case "decide", "ok":
                self.decided.append((line["by"], int(id_), line["event"]))
            case "decide", "unknown":
                self.perhaps_decided.append((line["by"], int(id_), line["event"]))


@dataclass
class SalesState:
    """The final state. `told`: (reference, kind) of each email that the provider accepted; `mails`: the state of each
    in our database.
    """

    purchases: Sequence[FinalPurchase] = ()
    stock: Mapping[int, Stock] = field(default_factory=dict)
    ours: Sequence[Movement] = ()
    theirs: Sequence[Movement] = ()
    mails: Mapping[tuple[str, str], str] = field(default_factory=dict)
    sent_emails: Sequence[tuple[str, str]] = ()
    audit: Sequence[Decided] = ()


def lost_purchases(story: SalesHistory, facts: SalesState) -> list[str]:
    """I1, I11: every acknowledged purchase exists once, with the total that the buyer confirmed."""
    by_id = {each.id: each for each in facts.purchases}
    found = []
    for token, order in story.acknowledged.items():
        there = by_id.get(order.purchase or 0)
        if there is None:
            found.append(f"purchase {order.purchase} was acknowledged, and is not there")
        elif (there.token, there.item, there.quantity, there.amount) != (
            *(token, order.item, order.quantity),
            order.total,
        ):
            found.append(f"purchase {there.id} is {there}, and {order} was confirmed")
    forms = Counter(each.token for each in facts.purchases)
    found += [f"the form {token} became {count} purchases" for token, count in forms.items() if count > 1]
    return found


def refused_purchases(story: SalesHistory, facts: SalesState) -> list[str]:
    """I11: refused purchases do not exist."""
    return [
        f"{each.reference} is {each.state}, and its buyer was told that nothing was bought"
        for each in facts.purchases
        if each.token in story.refused
    ]


def wrongly_refused(story: SalesHistory, facts: SalesState) -> list[str]:
    """I12: purchases are refused only without stock, with too many unpaid purchases, or, while the account is being
    deleted, without a card or an address. They never fail with a 500.
    """
    return [
        f"person {user} was told: {why}"
        for user, why in story.refusals
        if not (GOOD_REASONS.match(why) or (user in story.perhaps_erased and ERASED_REASONS.match(why)))
    ]


def wrong_stock(story: SalesHistory, facts: SalesState) -> list[str]:
    """No bottle is sold twice or lost, and only purchases in progress reserve bottles."""
    sold, held = Counter[int](), Counter[int]()
    for each in facts.purchases:
        sold[each.item] += each.quantity if each.state in SOLD else 0
        held[each.item] += each.quantity if each.state in RESERVES else 0
    found = []
    for item, stock in facts.stock.items():
        if stock.on_hand != stock.at_first - sold[item] or stock.on_hand < 0:
            found.append(f"item {item}: of {stock.at_first} bottles {sold[item]} are sold and {stock.on_hand} left")
        if stock.reserved != held[item]:
            found.append(f"item {item}: {stock.reserved} bottles are reserved, and {held[item]} are waited for")
    return found


def unbalanced_money(story: SalesHistory, facts: SalesState) -> list[str]:
    """I10: both ledgers agree on each purchase, to the cent, and match its final state: money charged = bottles sold +
    refunds + lost disputes.
    """
    theirs, ours = _balances(facts.theirs), _balances(facts.ours)
    charged = Counter(each.reference for each in facts.theirs if each.kind == "charge")
    found = [f"{reference} was charged {count} times" for reference, count in charged.items() if count > 1]
    known = {each.reference: each for each in facts.purchases}
    found += [f"the provider moved money for {reference}, which is no purchase" for reference in theirs.keys() - known]
    for reference, each in known.items():
        taken, entered = theirs[reference], ours[reference]
        if each.state != "charge_unclear" and taken != entered:
            found.append(
                f"{reference}, {each.state}: the provider has {_format_balance(taken)}, "
                f"our books {_format_balance(entered)}"
            )
        expected = {(each.currency, each.amount)} if each.is_paid else set()
        if each.is_shipped and each.state not in SOLD:
            found.append(f"{reference} was shipped, and is {each.state}")
        if each.state in SOLD | WITHOUT_MONEY and set(taken) != expected:
            found.append(f"{reference}, {each.state}, cost {each.amount}: the provider has {_format_balance(taken)}")
        if each.is_charged_back and each.is_unshipped and each.state in SOLD:
            found.append(f"{reference} was charged back, and is still to be shipped")
    return found + _wrong_transfers(facts)


def _wrong_transfers(facts: SalesState) -> list[str]:
    """A merchant with a connected account holds the total less the commission of each paid order, and nothing else."""
    theirs, ours = _balances(facts.theirs, MERCHANT_SIGN), _balances(facts.ours, MERCHANT_SIGN)
    found = []
    for each in facts.purchases:
        held, entered = theirs[each.reference], ours[each.reference]
        is_owed = each.is_paid and each.commission is not None
        expected = {(each.currency, each.amount - (each.commission or 0))} if is_owed else set()
        if each.state in SOLD | WITHOUT_MONEY and not held == entered == expected:
            found.append(
                f"{each.reference}, {each.state}: the merchant holds {_format_balance(held)}, "
                f"by our books {_format_balance(entered)}"
            )
    return found


def _balances(
    movements: Sequence[Movement], signs: Mapping[str, int] = SIGN
) -> dict[str, frozenset[tuple[str, Decimal]]]:
    """Returns the sum by purchase, in each currency; nothing if they are zero."""
    sums: dict[tuple[str, str], Decimal] = defaultdict(Decimal)
    for each in movements:
        sums[each.reference, each.currency] += signs.get(each.kind, 0) * each.amount
    left: dict[str, frozenset[tuple[str, Decimal]]] = defaultdict(frozenset)
    for (reference, currency), amount in sums.items():
        left[reference] |= {(currency, amount)} if amount else set()
    return left


def _format_balance(balance: frozenset[tuple[str, Decimal]]) -> str:
    return ", ".join(f"{currency} {amount}" for currency, amount in sorted(balance)) or "nothing"


def unfinished_purchases(story: SalesHistory, facts: SalesState) -> list[str]:
    """I10: each purchase is completed, refunded or waits for an operator, and its log leads to this state."""
    found = [f"{each.reference} is left {each.state}" for each in facts.purchases if _is_left(each)]
    for each in facts.purchases:
        state = "charging"
        for came_from, became in each.changes:
            if came_from != state:
                found.append(f"{each.reference}: its log says {state}, and then that it was {came_from}")
            state = became
        if state != each.state:
            found.append(f"{each.reference} is {each.state}, and its log ends with {state}")
    return found


def _is_left(each: FinalPurchase) -> bool:
    return each.state not in ENDED | FOR_A_PERSON


def wrong_purchase_emails(story: SalesHistory, facts: SalesState) -> list[str]:
    """Emails report only what happened, and every completed or refunded purchase was reported."""
    state = {each.reference: each.state for each in facts.purchases}
    canceled = {each.reference for each in facts.purchases if each.is_canceled}
    found = [
        f"a mail “{kind}” was taken for {reference}, which is {state.get(reference, 'no purchase')}"
        for reference, kind in facts.sent_emails
        if state.get(reference) not in TRUE_IN[kind] and not (reference in canceled and kind in BEFORE_CANCELING)
    ]
    for each in facts.purchases:
        due = {"completed": ("bought", "sold"), "refunded": ("refunded",)}.get(each.state, ())
        due += ("canceled",) * each.is_canceled + ("shipped",) * each.is_shipped
        for kind in due:
            became = facts.mails.get((each.reference, kind), "never asked for")
            if became != "sent" and (each.has_buyer or kind in ("sold", "canceled")):
                found.append(f"{each.reference} is {each.state}, and its mail “{kind}” is {became}")
    return found


def wrong_audit_log(story: SalesHistory, facts: SalesState) -> list[str]:
    """I13: the audit log has every acknowledged decision once, and no others."""
    there = Counter(facts.audit)
    found = [f"{each} was acknowledged, and is not on the audit log" for each in Counter(story.decided) - there]
    strange = there - Counter(story.decided) - Counter(story.perhaps_decided)
    return found + [f"{each} stands on the audit log, and nobody did it" for each in strange]


def count_sales(facts: SalesState) -> dict[str, int]:
    """Returns the counts for the report."""
    numbers = {f"purchases {state}": count for state, count in Counter(each.state for each in facts.purchases).items()}
    for kind in SIGN | MERCHANT_SIGN:
        numbers[f"money {kind}"] = sum(each.kind == kind for each in facts.theirs)
    lapsed = sum(any(became == "lapsed" for _, became in each.changes) for each in facts.purchases)
    numbers["purchases canceled"] = sum(each.is_canceled for each in facts.purchases)
    numbers["purchases shipped"] = sum(each.is_shipped for each in facts.purchases)
    return {"purchases": len(facts.purchases), "reservations run out": lapsed, **numbers}
