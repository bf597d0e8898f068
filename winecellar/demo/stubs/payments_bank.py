"""Keeps the simulated payment provider's customers, cards, payments, transfers and disputes, as Stripe does.

A payment intent is charged at most once and never after it was cancelled; no more is refunded than was charged. Each
movement of money is in the log before the response. Thread-safe. Imports no Django.
"""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from itertools import count
from pathlib import Path
from typing import Any

FEE_PER_MILLE, FEE_FIXED = 29, 30  # 2.9% and 30 cents
DISPUTE_FEE = 1_500
CHARGEBACKS = ("needs_response", "under_review", "lost")  # the statuses of a dispute in which the money is gone
Document = dict[str, Any]


class PaymentError(Exception):
    """An error response: its status and its document."""

    def __init__(self, status: int, type_: str, code: str, **more: Any) -> None:
        super().__init__(code)
        self.status = status
        self.document = {"error": {"type": type_, "code": code, "message": code, **more}}


def missing(param: str, *, in_path: bool) -> PaymentError:
    """Returns the answer about an unknown object, such as one of test mode that is asked for with a live key."""
    return PaymentError(404 if in_path else 400, "invalid_request_error", "resource_missing", param=param)


def listed(rows: list[Document], *, has_more: bool = False) -> Document:
    return {"object": "list", "data": rows, "has_more": has_more, "url": "/v1"}


@dataclass
class Bank:
    log: Path | None = None
    customers: dict[str, Document] = field(default_factory=dict)
    deleted_customers: set[str] = field(default_factory=set)
    cards: dict[str, Document] = field(default_factory=dict)
    intents: dict[str, Document] = field(default_factory=dict)
    refunds: dict[str, Document] = field(default_factory=dict)
    sessions: dict[str, Document] = field(default_factory=dict)
    disputes: dict[str, Document] = field(default_factory=dict)  # by intent
    transfers: dict[str, Document] = field(default_factory=dict)
    # Connected accounts that are not in order: “unknown”, “test” (of test mode, while the key is live), “restricted”
    # (no transfers) or “empty” (no reversals).
    accounts: dict[str, str] = field(default_factory=dict)
    events: list[Document] = field(default_factory=list)
    on_event: Callable[[Document], None] = lambda event: None

    def __post_init__(self) -> None:
        self.lock = threading.RLock()
        self._ids = count(time.time_ns() // 1_000_000)

    def new_id(self, prefix: str) -> str:
        return f"{prefix}_{next(self._ids)}"

    def add_customer(self, metadata: Document) -> Document:
        with self.lock:
            customer: Document = {"id": self.new_id("cus"), "object": "customer", "metadata": metadata}
            self.customers[customer["id"]] = customer
            return customer

    def check_customer(self, pk: str) -> None:
        """Refuses a request whose parameter `customer` is unknown or deleted."""
        if pk not in self.customers:
            raise missing("customer", in_path=False)

    def add_card(self, customer: str, *, last4: str = "4242", brand: str = "visa", declines: str = "") -> Document:
        with self.lock:
            card: Document = {
                "id": self.new_id("pm"),
                "object": "payment_method",
                "customer": customer,
                "type": "card",
                "card": {"brand": brand, "last4": last4},
                "declines": declines,
            }
            self.cards[card["id"]] = card
            return card

    def card(self, pk: str) -> Document:
        if pk not in self.cards:
            raise missing("payment_method", in_path=True)
        return self.cards[pk]

    def detach(self, pk: str) -> Document:
        """Removes a card from its customer. It can no longer be charged."""
        with self.lock:
            card = self.card(pk)
            if card["customer"] is None:
                raise PaymentError(400, "invalid_request_error", "")
            card["customer"] = None
            return card

    def remove_customer(self, pk: str) -> Document:
        """Deletes a customer and detaches the cards. Payments stay."""
        with self.lock:
            if pk not in self.customers:
                raise missing("id", in_path=True)
            del self.customers[pk]
            self.deleted_customers.add(pk)
            for card in self.cards.values():
                if card["customer"] == pk:
                    card["customer"] = None
            return {"id": pk, "object": "customer", "deleted": True}

    def open(self, request: Document) -> Document:
        with self.lock:
            self.check_customer(request["customer"])
            card = self.cards.get(request["payment_method"])
            if card is None:
                raise missing("payment_method", in_path=False)
            if card["customer"] != request["customer"]:  # detached
                raise PaymentError(400, "invalid_request_error", "")
            self._check_destination(request)
            intent = {
                "id": self.new_id("pi"),
                "object": "payment_intent",
                "created": int(time.time()),
                "description": request.get("description"),
                "amount": int(request["amount"]),
                "amount_received": 0,
                "currency": request["currency"],
                "customer": request["customer"],
                "payment_method": card["id"],
                "status": "requires_confirmation",
                "metadata": request.get("metadata", {}),
                "transfer_data": request.get("transfer_data"),
                "on_behalf_of": request.get("on_behalf_of"),
                "application_fee_amount": int(request.get("application_fee_amount", 0)) or None,
                "latest_charge": None,
                "last_payment_error": None,
                "next_action": None,
            }
            self.intents[intent["id"]] = intent
            return intent

    def confirm(
        self,
        intent_id: str,
        *,
        declined: bool = False,
        pending: bool = False,
        bank_page: str = "",
        return_url: str = "",
    ) -> Document:
        """Charges the card, or sends the buyer to `bank_page` and back to `return_url` if the bank asks to confirm."""
        with self.lock:
            intent = self.intent(intent_id)
            if intent["status"] not in {"requires_confirmation", "requires_payment_method"}:
                raise PaymentError(400, "invalid_request_error", "payment_intent_unexpected_state")
            self._check_destination(intent)
            code = self.cards[intent["payment_method"]]["declines"] or ("card_declined" if declined else "")
            if code == "authentication_required" and return_url:
                redirect = {"url": bank_page, "return_url": return_url}
                intent.update(
                    status="requires_action", next_action={"type": "redirect_to_url", "redirect_to_url": redirect}
                )
                return intent
            if code:
                self.fail(intent_id, code)
                raise PaymentError(402, "card_error", "card_declined", decline_code=code)
            intent["last_payment_error"] = None
            if pending:
                intent["status"] = "processing"
                return intent
            return self.succeed(intent_id)

    def succeed(self, intent_id: str) -> Document:
        """Completes a payment, pending ones too."""
        with self.lock:
            intent = self.intent(intent_id)
            intent.update(
                status="succeeded",
                next_action=None,
                amount_received=intent["amount"],
                latest_charge={
                    "id": self.new_id("ch"),
                    "object": "charge",
                    "balance_transaction": {
                        "id": self.new_id("txn"),
                        "object": "balance_transaction",
                        "fee": intent["amount"] * FEE_PER_MILLE // 1_000 + FEE_FIXED,
                        "currency": intent["currency"],
                    },
                    "refunds": listed([]),
                    "disputed": False,
                    "transfer": None,
                    "application_fee": None,
                },
            )
            self._log_movement("charge", intent["metadata"], intent["amount"], intent["currency"])
            # Stripe skips the transfer if the account was restricted while the payment was pending.
            if intent["transfer_data"] and self.accounts.get(intent["transfer_data"]["destination"]) != "restricted":
                self._transfer(intent)
            self._emit("payment_intent.succeeded", intent)
            return intent

    def fail(self, intent_id: str, code: str) -> None:
        """Declines a payment, pending ones too."""
        with self.lock:
            intent = self.intent(intent_id)
            error = {"code": "card_declined", "decline_code": code, "type": "card_error", "message": code}
            intent.update(status="requires_payment_method", last_payment_error=error, next_action=None)
            self._emit("payment_intent.payment_failed", intent)

    def cancel(self, intent_id: str) -> Document:
        with self.lock:
            intent = self.intent(intent_id)
            if intent["status"] in {"succeeded", "processing"}:
                raise PaymentError(400, "invalid_request_error", "payment_intent_unexpected_state")
            if intent["status"] != "canceled":
                intent["status"] = "canceled"
                self._emit("payment_intent.canceled", intent)
            return intent

    def refund(
        self,
        intent_id: str,
        *,
        amount: int | None = None,
        metadata: Document | None = None,
        fails: bool = False,
        pending: bool = False,
        reverse_transfer: bool = False,
        refund_application_fee: bool = False,
    ) -> Document:
        """Refunds the full amount, or a part. Refunds that people make in the dashboard have no metadata.

        The merchant keeps the transfer unless it is reversed. A refund that fails later does not bring it back.
        """
        with self.lock:
            if intent_id not in self.intents:
                raise missing("payment_intent", in_path=False)
            intent = self.intent(intent_id)
            charge = intent["latest_charge"]
            refunds = charge["refunds"]["data"] if charge else []
            left = intent["amount_received"] - sum(each["amount"] for each in refunds if each["status"] != "failed")
            amount = amount or intent["amount"]
            if amount > left:
                raise PaymentError(400, "invalid_request_error", "charge_already_refunded")
            if self.disputes.get(intent_id, {}).get("status") in CHARGEBACKS:
                raise PaymentError(400, "invalid_request_error", "charge_disputed")
            if reverse_transfer:
                if charge["transfer"] is None:
                    raise PaymentError(400, "invalid_request_error", "")
                self.reverse(charge["transfer"]["id"], amount, refund_application_fee=refund_application_fee)
            refund = {
                "id": self.new_id("re"),
                "object": "refund",
                "amount": amount,
                "metadata": metadata or {},
                "currency": intent["currency"],
                "payment_intent": intent_id,
                "status": "failed" if fails else "pending" if pending else "succeeded",
            }
            charge["refunds"]["data"].append(refund)
            self.refunds[refund["id"]] = refund
            if refund["status"] == "succeeded":
                self._log_movement("refund", intent["metadata"], amount, intent["currency"])
            self._emit("refund.created", refund)
            return refund

    def reverse(self, transfer_id: str, amount: int, *, refund_application_fee: bool = False) -> Document:
        """Takes a part of a transfer back, and if asked returns the same share of the application fee."""
        with self.lock:
            if transfer_id not in self.transfers:
                raise missing("id", in_path=True)
            transfer = self.transfers[transfer_id]
            intent = self.intent(transfer["metadata"]["intent"])
            if not 0 < amount <= transfer["amount"] - transfer["amount_reversed"]:
                raise PaymentError(400, "invalid_request_error", "", param="amount")
            if self.accounts.get(transfer["destination"]) == "empty":
                raise PaymentError(400, "invalid_request_error", "balance_insufficient")
            reversal = self._move("reversal", "trr", "transfer_reversal", intent, amount)
            transfer["reversals"]["data"].append(reversal)
            transfer["amount_reversed"] += amount
            if refund_application_fee and (fee := intent["latest_charge"]["application_fee"]):
                share = fee["amount"] * transfer["amount_reversed"] // transfer["amount"] - fee["amount_refunded"]
                if share:
                    fee["refunds"]["data"].append(self._move("rebate", "fr", "fee_refund", intent, share))
                    fee["amount_refunded"] += share
            return reversal

    def dispute(self, intent_id: str, status: str, respond_by: int | None = None, kind: str = "") -> None:
        """Opens the dispute of a charge or changes its status. `kind`: the event's, if not the usual one.

        The platform pays the amount and a fee when it begins, unless it is an inquiry (“warning_…”), and gets the
        amount back if it wins. The transfer stays as it is.
        """
        with self.lock:
            intent = self.intent(intent_id)
            is_closed = status in ("won", "lost", "warning_closed")
            kind = kind or ("closed" if is_closed else "updated" if intent_id in self.disputes else "created")
            first: Document = {"id": self.new_id("du"), "object": "dispute", "payment_intent": intent_id, "status": ""}
            first |= {"amount": intent["amount"], "currency": intent["currency"], "balance_transactions": []}
            dispute = self.disputes.setdefault(intent_id, first)
            change = (status in CHARGEBACKS) - (dispute["status"] in CHARGEBACKS)
            dispute.update(
                status=status, evidence_details={"due_by": respond_by}, is_charge_refundable=status not in CHARGEBACKS
            )
            intent["latest_charge"]["disputed"] = True
            if change:
                name = "chargeback" if change > 0 else "reinstated"
                moved = self._move(name, "txn", "balance_transaction", intent, dispute["amount"])
                moved.update(amount=-change * dispute["amount"], fee=DISPUTE_FEE if change > 0 else 0)
                dispute["balance_transactions"].append(moved)
            self._emit(f"charge.dispute.{kind}", dispute)

    def list_intents(self, request: Document) -> Document:
        """Returns a page of the intents of a customer or of a period, the newest first."""
        with self.lock:
            found = list(reversed(self.intents.values()))
            if after := request.get("starting_after"):
                found = found[found.index(self.intent(after)) + 1 :]
            if customer := request.get("customer"):
                if customer not in self.deleted_customers:  # their payments stay
                    self.check_customer(customer)
                found = [each for each in found if each["customer"] == customer]
            if period := request.get("created"):
                found = [each for each in found if int(period["gte"]) <= each["created"] <= int(period["lte"])]
            limit = int(request.get("limit", 10))
            return listed(found[:limit], has_more=len(found) > limit) | {"url": "/v1/payment_intents"}

    def intent(self, intent_id: str) -> Document:
        if intent_id not in self.intents:
            raise missing("intent", in_path=True)
        return self.intents[intent_id]

    def _check_destination(self, request: Document) -> None:
        match self.accounts.get((request.get("transfer_data") or {}).get("destination", "")):
            case "unknown":
                raise missing("on_behalf_of", in_path=False)
            case "test":
                raise PaymentError(400, "api_error", "")
            case "restricted":
                raise PaymentError(400, "invalid_request_error", "insufficient_capabilities_for_transfer")

    def _transfer(self, intent: Document) -> None:
        """Sends the whole amount to the connected account, and collects the application fee from there."""
        charge = intent["latest_charge"]
        transfer = self._move("transfer", "tr", "transfer", intent, intent["amount"])
        transfer.update(intent["transfer_data"], amount_reversed=0, reversals=listed([]))
        transfer["metadata"] = {"intent": intent["id"]}
        charge["transfer"] = self.transfers[transfer["id"]] = transfer
        if intent["application_fee_amount"]:
            fee = self._move("commission", "fee", "application_fee", intent, intent["application_fee_amount"])
            charge["application_fee"] = {**fee, "amount_refunded": 0, "refunds": listed([])}

    def _move(self, kind: str, prefix: str, object_: str, intent: Document, amount: int) -> Document:
        """Logs a movement of money, and returns its object."""
        self._log_movement(kind, intent["metadata"], amount, intent["currency"])
        return {"id": self.new_id(prefix), "object": object_, "amount": amount, "currency": intent["currency"]}

    def _log_movement(self, kind: str, metadata: Document, amount: int, currency: str) -> None:
        if self.log:
            line = {"kind": kind, "purchase": metadata.get("purchase"), "amount": amount, "currency": currency}
            with self.log.open("a") as file:
                file.write(json.dumps({**line, "at": time.time()}) + "\n")

    def _emit(self, type_: str, subject: Document) -> None:
        event = {
            "id": self.new_id("evt"),
            "object": "event",
            "type": type_,
            "created": int(time.time()),
            "data": {"object": json.loads(json.dumps(subject))},  # a copy, since it changes later
        }
        self.events.append(event)
        self.on_event(event)
