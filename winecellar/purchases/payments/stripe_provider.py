"""Implements payments.Provider with Stripe's library: PaymentIntents, refunds, and Stripe's page to add cards.

A charge takes two requests: one creates an intent, which moves no money, and one confirms it. Stripe charges an intent
once at most, so confirming it again is safe, and its status shows what an unanswered request did. Every request ends
within PAYMENT_TIMEOUT. We never receive card numbers.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from itertools import count
from typing import Any

import requests
import stripe
from django.conf import settings

from jobs.errors import AwayError, PermanentError
from jobs.lib.deadline import Deadline
from jobs.lib.http.client import limit_session
from jobs.lib.http.retry_after import parse_retry_after
from winecellar.config.payments_url import Account
from winecellar.purchases import labels
from winecellar.purchases.payments.minor_units import from_minor_units, to_minor_units
from winecellar.purchases.payments.status import Charge, Payment, PaymentStatus, ProviderCard, Refund

stripe.enable_telemetry = False  # would send the duration of each request with the next one
_CHARGES = {
    "succeeded": Charge.CHARGED,
    "processing": Charge.PENDING,
    "canceled": Charge.CANCELLED,
    "requires_confirmation": Charge.OPEN,
    "requires_payment_method": Charge.OPEN,  # or declined, if the intent has an error
    "requires_action": Charge.CONFIRMING,
}
_REFUNDS = {"succeeded": "made", "pending": "pending", "requires_action": "pending"}
# Includes the fee and the refunds in the answer.
_EXPAND = ["latest_charge.balance_transaction", "latest_charge.refunds"]
# Lost and stolen cards get the general reason: Stripe asks not to reveal that a card was reported.
REASONS = {
    "insufficient_funds": labels.INSUFFICIENT_FUNDS,
    "expired_card": labels.CARD_EXPIRED,
    "authentication_required": labels.NOT_CONFIRMED,
    "payment_intent_authentication_failure": labels.NOT_CONFIRMED,
}


class StripePayments:
    """Calls Stripe's API. Use one instance per thread."""

    def __init__(self, account: Account) -> None:
        self._deadline = Deadline()
        session = limit_session(requests.Session(), self._deadline)
        seconds = settings.PAYMENT_TIMEOUT.total_seconds()
        self._client = stripe.StripeClient(
            account.secret_key,
            base_addresses={"api": account.api_base},
            max_network_retries=0,  # the queue retries, and looks the payment up first
            http_client=stripe.RequestsClient(timeout=seconds, session=session),
        )

    def look(self, payment: Payment) -> PaymentStatus | None:
        if payment.intent_id:
            return self._retrieve(payment.intent_id)
        if not payment.customer_id:  # the purchase has ended, and its buyer erased their account
            return None
        # The answer to `open` was lost, so search the customer's intents. This list is always up to date.
        with self._request():
            listed = self._client.v1.payment_intents.list({"customer": payment.customer_id, "limit": 100})
            found = next((each.id for each in listed.auto_paging_iter() if _belongs_to(each, payment)), None)
        return self._retrieve(found) if found else None

    def open(self, payment: Payment) -> PaymentStatus:
        def create(key: str) -> Any:
            return self._client.v1.payment_intents.create(
                {
                    "amount": to_minor_units(payment.amount, payment.currency),
                    "currency": payment.currency.lower(),
                    "customer": payment.customer_id,
                    "payment_method": payment.method_id,
                    "allowed_payment_method_types": ["card"],
                    "description": payment.description,
                    "metadata": {"purchase": payment.reference},
                },
                {"idempotency_key": key},
            )

        try:
            return _to_status(self._send_with_key(f"{payment.reference}-open", create))
        except _MissingResourceError:
            return PaymentStatus(Charge.DECLINED, "", reason=labels.UNKNOWN_CARD)

    def charge(self, payment: Payment, intent_id: str) -> PaymentStatus:
        def confirm(key: str) -> Any:
            # The buyer may have to confirm with their bank, which then returns them to `return_url`.
            return self._client.v1.payment_intents.confirm(
                intent_id, {"return_url": payment.return_url, "expand": _EXPAND}, {"idempotency_key": key}
            )

        def find_outcome() -> Any:
            status = self._retrieve(intent_id)
            return None if status.charge is Charge.OPEN else status

        try:
            return _to_status(self._send_with_key(f"{payment.reference}-confirm", confirm, find_outcome))
        except stripe.CardError as error:
            return PaymentStatus(Charge.DECLINED, intent_id, reason=_explain(error.error))
        except _WrongStateError:  # an earlier request charged or canceled it
            return self._retrieve(intent_id)
        except _MissingResourceError:
            return PaymentStatus(Charge.DECLINED, intent_id, reason=labels.UNKNOWN_CARD)

    def cancel(self, payment: Payment, intent_id: str) -> PaymentStatus:
        """Cancels without an idempotency key, since canceling twice does no harm."""
        try:
            with self._request():
                return _to_status(self._client.v1.payment_intents.cancel(intent_id, {"expand": _EXPAND}))
        except _WrongStateError:
            return self._retrieve(intent_id)

    def refund(self, payment: Payment, intent_id: str) -> PaymentStatus:
        """Refunds what is left of the amount. Stripe never refunds more than was charged, whatever the key."""

        def create(key: str) -> Any:
            return self._client.v1.refunds.create(request, {"idempotency_key": key})

        def find_outcome() -> Any:
            status = self._retrieve(intent_id)
            return status if len(status.refunds) > len(before.refunds) else None

        # A refund that failed at the bank is tried again under a new key.
        before = self._retrieve(intent_id)
        refunded = sum(refund.amount for refund in before.refunds if refund.state != "failed")
        if refunded >= before.taken:
            return before
        name = f"{payment.reference}-refund-{len(before.refunds) + 1}"
        request: Any = {"payment_intent": intent_id, "metadata": {"purchase": payment.reference}}
        if refunded:  # partly refunded in Stripe's dashboard
            request["amount"] = to_minor_units(before.taken - refunded, before.currency)
            name += f"-of-{request['amount']}"
        with suppress(_WrongStateError):  # an earlier request refunded it
            self._send_with_key(name, create, find_outcome)
        return self._retrieve(intent_id)

    def begin_card(self, *, reference: str, customer_id: str, back_to: str) -> tuple[str, str]:
        def create(key: str) -> Any:
            return self._client.v1.customers.create({"metadata": {"person": reference}}, {"idempotency_key": key})

        if not customer_id:
            customer_id = self._send_with_key(f"{reference}-customer", create).id
        with self._request():
            session = self._client.v1.checkout.sessions.create(
                {
                    "mode": "setup",
                    "allowed_payment_method_types": ["card"],
                    "customer": customer_id,
                    "success_url": back_to + "?session_id={CHECKOUT_SESSION_ID}",
                    "cancel_url": back_to,
                }
            )
            return customer_id, session.url or ""

    def finish_card(self, session_id: str) -> ProviderCard | None:
        try:
            with self._request():
                session: Any = self._client.v1.checkout.sessions.retrieve(
                    session_id, {"expand": ["setup_intent.payment_method"]}
                )
        except _MissingResourceError:
            return None
        setup = session.setup_intent
        if session.status != "complete" or setup is None or setup.status != "succeeded":
            return None
        card = setup.payment_method.card
        return ProviderCard(session.customer, setup.payment_method.id, f"{card.brand.title()} ending in {card.last4}")

    def forget_card(self, method_id: str) -> None:
        """Looks the card up first, since detaching it twice is an error without a specific code."""
        with suppress(_MissingResourceError), self._request():
            if self._client.v1.payment_methods.retrieve(method_id).customer:
                self._client.v1.payment_methods.detach(method_id)

    def forget_customer(self, customer_id: str) -> None:
        with suppress(_MissingResourceError), self._request():
            self._client.v1.customers.delete(customer_id)

    def _retrieve(self, intent_id: str) -> PaymentStatus:
        try:
            with self._request():
                return _to_status(self._client.v1.payment_intents.retrieve(intent_id, {"expand": _EXPAND}))
        except _MissingResourceError as error:  # the secret key is another account's: an operator must see it
            raise PermanentError("payment provider: payment intent not found") from error

    def _send_with_key(
        self, key: str, send: Callable[[str], Any], find_outcome: Callable[[], Any] = lambda: None
    ) -> Any:
        """Sends a request with an idempotency key.

        For a day Stripe repeats its first answer to a key, even a 500. Then this looks for the request's outcome, and
        if there is none, sends it with the next key, for PAYMENT_TIMEOUT at most. The keys always come in the same
        order: a request whose answer was lost must be repeated with its own key, or a purchase could get two intents.
        """
        until = time.monotonic() + settings.PAYMENT_TIMEOUT.total_seconds()
        for number in count(1):
            try:
                with self._request():
                    return send(key if number == 1 else f"{key}-{number}")
            except _ReplayedError:
                # All earlier requests are done by now, so looking once is enough.
                if number == 1 and (found := find_outcome()) is not None:
                    return found
                if time.monotonic() > until:
                    break
        raise AwayError("payment provider: replayed a stored server error")

    @contextmanager
    def _request(self) -> Iterator[None]:
        """Limits the time of a request, and translates Stripe's errors, except CardError, into ours."""
        try:
            with self._deadline.within(settings.PAYMENT_TIMEOUT.total_seconds()):
                yield
        except stripe.StripeError as error:
            translated = _translate(error)
            if translated is error:
                raise
            raise translated from error
        except TimeoutError as error:
            raise AwayError("payment provider: no answer in time") from error


class _ReplayedError(Exception):
    """Stripe repeated a 500 that it had stored under the idempotency key."""


class _WrongStateError(Exception):
    """The intent or the charge can no longer be changed like this."""


class _MissingResourceError(Exception):
    """Stripe does not know the card, the customer or the session."""


_WRONG_STATE_CODES = {"payment_intent_unexpected_state", "charge_already_refunded"}


def _translate(error: stripe.StripeError) -> Exception:
    """Returns our error for one of Stripe's. Its message has only statuses and codes, none of Stripe's text."""
    status, headers = error.http_status, error.headers or {}
    match error:
        case stripe.CardError():
            return error
        case stripe.APIConnectionError():
            return AwayError("payment provider: no answer")
        case _ if status == 409:  # another request about this payment is still running, so only this one has to wait
            return AwayError("payment provider: 409", retry_after=1.0, whole=False)
        case stripe.InvalidRequestError(code=code) if code in _WRONG_STATE_CODES:
            return _WrongStateError(code)
        case stripe.InvalidRequestError(code="resource_missing"):
            return _MissingResourceError(error.param)
        case stripe.IdempotencyError() | stripe.InvalidRequestError():
            return PermanentError(f"payment provider: {status} {error.code or ''}".rstrip())
    if headers.get("Idempotent-Replayed") == "true" and status is not None and status >= 500:
        return _ReplayedError(status)
    # All other errors affect every purchase: an outage, a rate limit, a secret key that is not accepted.
    return AwayError(f"payment provider: {status or type(error).__name__}", retry_after=parse_retry_after(headers))


def _belongs_to(intent: Any, payment: Payment) -> bool:
    return getattr(intent.metadata, "purchase", None) == payment.reference


def _to_status(intent: Any) -> PaymentStatus:
    if isinstance(intent, PaymentStatus):
        return intent
    currency = intent.currency.upper()
    charge = _CHARGES.get(intent.status, Charge.DECLINED)
    reason, bank_url = "", _bank_url(intent)
    if charge is Charge.CONFIRMING and not bank_url:
        charge = Charge.DECLINED
    if intent.status == "requires_payment_method" and getattr(intent, "last_payment_error", None):
        charge, reason = Charge.DECLINED, _explain(intent.last_payment_error)
    elif charge is Charge.DECLINED:
        reason = labels.NOT_CONFIRMED
    latest = getattr(intent, "latest_charge", None)
    latest = None if isinstance(latest, str) else latest
    balance = getattr(latest, "balance_transaction", None)
    balance = None if isinstance(balance, str) else balance
    refunds = getattr(latest, "refunds", None)
    return PaymentStatus(
        charge,
        intent.id,
        taken=from_minor_units(intent.amount_received, currency),
        currency=currency,
        fee=from_minor_units(balance.fee, currency) if balance and balance.currency == intent.currency else None,
        refunds=tuple(
            Refund(each.id, from_minor_units(each.amount, currency), _REFUNDS.get(each.status, "failed"))
            for each in (refunds.data if refunds else [])
        ),
        reason=reason,
        bank_url=bank_url,
    )


def _bank_url(intent: Any) -> str:
    redirect = getattr(getattr(intent, "next_action", None), "redirect_to_url", None)
    return str(redirect.url) if redirect and intent.status == "requires_action" else ""


def _explain(error: Any) -> str:
    """Returns the reason for a declined charge, for the buyer."""
    return REASONS.get(getattr(error, "decline_code", None) or getattr(error, "code", None) or "", labels.DECLINED)
