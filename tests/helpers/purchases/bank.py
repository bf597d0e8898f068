"""The simulated payment provider, with what only tests ask of it."""

import random
import threading
from collections.abc import Sequence

from winecellar.demo.stubs import payments_bank
from winecellar.demo.stubs.scripts import OK, PAYMENT_BEHAVIOURS, Behaviour, parse_script


class SteeredBank(payments_bank.Bank):
    """Lets a test report fees and refunds late, and add up the books."""

    def report_fee(self, intent_id: str, fee: int) -> None:
        """Reports a charge's fee after the charge, as Stripe sometimes does."""
        with self.lock:
            intent = self.intent(intent_id)
            charge = intent["latest_charge"]
            charge["balance_transaction"] = {"id": self.new_id("txn"), "fee": fee, "currency": intent["currency"]}
            self._emit("charge.updated", {**charge, "payment_intent": intent_id})

    def end_refund(self, refund_id: str, status: str) -> None:
        """Settles a pending refund, or fails a successful one, which the buyer's bank may return."""
        with self.lock:
            refund = self.refunds[refund_id]
            before, refund["status"] = refund["status"], status
            intent = self.intent(refund["payment_intent"])
            if status == "succeeded" and before != status:
                self._log_movement("refund", intent["metadata"], refund["amount"], intent["currency"])
            if before == "succeeded" and status == "failed":
                self._log_movement("returned", intent["metadata"], refund["amount"], intent["currency"])
            self._emit("refund.failed" if status == "failed" else "refund.updated", refund)

    def net_charges(self) -> dict[str, int]:
        """Returns charges less refunds and chargebacks in cents, by purchase reference."""
        with self.lock:
            net: dict[str, int] = {}
            for intent in self.intents.values():
                refunds = intent["latest_charge"]["refunds"]["data"] if intent["latest_charge"] else []
                refunded = sum(refund["amount"] for refund in refunds if refund["status"] == "succeeded")
                disputed = self.disputes.get(intent["id"], {}).get("balance_transactions", [])
                refunded -= sum(each["amount"] for each in disputed)
                reference = intent["metadata"].get("purchase", "")
                net[reference] = net.get(reference, 0) + intent["amount_received"] - refunded
            return net

    def net_transfers(self) -> dict[str, int]:
        """Returns what the merchants hold in cents, by purchase reference."""
        with self.lock:
            net = {}
            for transfer in self.transfers.values():
                intent = self.intent(transfer["metadata"]["intent"])
                fee = intent["latest_charge"]["application_fee"] or {"amount": 0, "amount_refunded": 0}
                kept = fee["amount"] - fee["amount_refunded"]
                net[intent["metadata"]["purchase"]] = transfer["amount"] - transfer["amount_reversed"] - kept
            return net


class RandomFailures:
    """Returns one of `kinds` for this share of the first `until` requests. The same seed gives the same failures."""

    def __init__(self, seed: int, share: float, kinds: Sequence[str], *, until: int) -> None:
        self._random, self._share, self._requests_left = random.Random(seed), share, until
        self._behaviours = [parse_script(kind, PAYMENT_BEHAVIOURS)[0] for kind in kinds]
        self._lock = threading.Lock()

    def next(self, request: str) -> Behaviour:
        with self._lock:
            self._requests_left -= 1
            if self._requests_left < 0 or self._random.random() >= self._share:
                return OK
            return self._random.choice(self._behaviours)
