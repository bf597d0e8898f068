"""Sends notifications to webhooks, chats and push services (the channel-delivery subscription).

A delivery has the same id on every attempt and its own retry schedule; a receiver that does not accept it never causes
a dead letter. It has the current price, and the same price again after an attempt that may have succeeded. While a
channel pauses after a failure, its other notifications wait, so that a receiver that hangs holds up only the deliveries
in progress. A test does not wait, and its arrival ends all waits of its channel.

Locks the channels, then their deliveries, each in id order.
"""

from __future__ import annotations

import random
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from decimal import Decimal
from typing import Any

from django.conf import settings
from django.db.models import F, Q
from django.utils import timezone

from alerts import labels
from alerts.deliver.attempts import begin_attempts
from alerts.deliver.channels import apprise_services, chat_urls, report_pushes
from alerts.deliver.channels.apprise_failures import NotDeliveredError, ServiceRateLimitError, describe_status
from alerts.deliver.channels.retry import (
    AttemptResult,
    ChannelResult,
    ChannelRetryLimits,
    DeliveryEnd,
    DeliveryRetry,
    DeliveryTimes,
    decide_next,
)
from alerts.deliver.price_check import PRICE_FIELDS, check_prices, withdraw_unwanted
from alerts.eligibility import is_wanted_at_once, with_owner
from alerts.events import delivery_command
from alerts.models import Channel, ChannelDelivery, Notification
from jobs.downtime.periods import NO_DOWNTIMES, Downtimes
from jobs.downtime.running_time import read_downtimes
from jobs.email.provider_errors import GATEWAY_LOST_ANSWER
from jobs.lib import tracing
from jobs.lib.http.client import NoAnswerError
from jobs.lib.unique_names import unique_name
from jobs.lib.webhook_signatures import Signed, sign
from jobs.messages import Message, dumps
from jobs.outbox import follow_up, publish
from jobs.queue.delays import end_delays_of_key
from pricing.money.conversion import original_of
from pricing.regions.formats import written_for
from pricing.text import one_line
from security import safe_http
from security.encryption import UnreadableError, unseal

State = ChannelDelivery.State
SUBSCRIPTION = "channel-delivery"
NOTIFIED_TYPE, TEST_TYPE = "winecellar.alert.notified", "winecellar.test"
HTTP_GONE, HTTP_TOO_MANY_REQUESTS = 410, 429


@dataclass(frozen=True, slots=True)
class WebhookPost:
    """A request to a webhook. The fields are kept out of logs and errors, since they contain secrets."""

    url: str = field(repr=False)
    body: bytes = field(repr=False)
    headers: dict[str, str] = field(repr=False)


@dataclass(frozen=True, slots=True)
class PushMessage:
    """A message to a chat or push service."""

    address: str = field(repr=False)
    title: str
    text: str = field(repr=False)


Task = WebhookPost | PushMessage | ChannelResult  # a result is known already, and needs no attempt


def check(message: Message) -> None:
    """Raises PermanentError for a message that `prepare` would refuse."""
    message.number("channel_delivery_id"), message.number("channel_id")


def prepare(messages: Sequence[Message]) -> list[Task | None]:
    """Returns what to send for each command, or None if it is no longer wanted, no longer true, or already sent."""
    ids = [message.number("channel_delivery_id") for message in messages]
    now = timezone.now()
    wanted = Q(notification=None) | Q(notification__in=Notification.objects.filter(is_wanted_at_once(now)))
    queued = ChannelDelivery.objects.filter(
        wanted, pk__in=ids, state=State.QUEUED, channel__off_at__isnull=True, channel__user__is_active=True
    ).select_related("channel", "notification__alert__wine", "notification__vintage")
    by_id = {delivery.pk: delivery for delivery in with_owner(queued, "channel__user")}
    if left_out := set(ids) - by_id.keys():
        notification_ids = ChannelDelivery.objects.filter(pk__in=left_out).values("notification")
        withdraw_unwanted(Notification.objects.filter(pk__in=notification_ids), by_email=False, now=now)
    tasks: dict[int, Task] = {
        pk: result for pk, each in by_id.items() if (result := _result_without_attempt(each, now))
    }
    attempts = [delivery for pk, delivery in by_id.items() if pk not in tasks]
    attempts = _set_prices(attempts, now)
    tasks |= {delivery.pk: _make_task(delivery, now) for delivery in attempts}
    report_pushes.replace_dropped(set(ids) - tasks.keys(), now=now)
    begin_attempts(attempts)
    return [tasks.get(pk) for pk in ids]


def _result_without_attempt(delivery: ChannelDelivery, now: datetime) -> ChannelResult | None:
    """Returns the result of a delivery that is not attempted now."""
    channel = delivery.channel
    is_pausing = channel.retry_at is not None and channel.retry_at > now
    if is_pausing and delivery.tries == 0 and not delivery.is_test:
        return ChannelResult(AttemptResult.POSTPONED, labels.DELIVERY_POSTPONED)
    try:
        for sealed in (channel.sealed_address, *_sealed_secrets(channel, now)):
            unseal(sealed)
    except UnreadableError:
        return ChannelResult(AttemptResult.UNREADABLE, labels.ADDRESS_UNREADABLE)
    return None


def _set_prices(deliveries: Sequence[ChannelDelivery], now: datetime) -> list[ChannelDelivery]:
    """Returns the deliveries to attempt, whose notifications have the current price.

    After an attempt that may have succeeded, a delivery keeps its price.
    """
    first = [delivery for delivery in deliveries if delivery.notification and not delivery.open_attempts]
    notifications = {each.notification_id: each.notification for each in first if each.notification}
    unsent = check_prices(notifications.values(), by_email=False, now=now)
    for delivery in first:
        if delivery.notification_id in unsent:
            delivery.answer = unsent[delivery.notification_id][:120]
        else:
            delivery.notification = notifications[delivery.notification_id]
            delivery.stated = {name: _as_json(getattr(delivery.notification, name)) for name in PRICE_FIELDS}
    if first:
        ChannelDelivery.objects.bulk_update(first, ["stated", "answer"])
    attempts = [delivery for delivery in deliveries if delivery.notification_id not in unsent]
    for delivery in attempts:
        if delivery.notification and delivery.stated:
            _restore_price(delivery.notification, delivery.stated)
    return attempts


def _as_json(value: Any) -> Any:
    return value if value is None or isinstance(value, dict) else str(value)


def _restore_price(notification: Notification, stated: dict[str, Any]) -> None:
    """Gives a notification the price that is saved with the delivery."""
    old_price = stated["old_price"]
    notification.new_price = Decimal(stated["new_price"])
    notification.old_price = None if old_price is None else Decimal(old_price)
    notification.merchant_name, notification.reason = stated["merchant_name"], stated["reason"]
    notification.offer, notification.vintage_id = stated.get("offer"), stated.get("vintage_id")
    notification.occurred_at = datetime.fromisoformat(stated["occurred_at"])
    if "currency" in stated:  # some stored deliveries lack it
        notification.currency = stated["currency"]
        notification.target = stated["target"] and Decimal(stated["target"])


def _make_task(delivery: ChannelDelivery, now: datetime) -> Task:
    channel, notification = delivery.channel, delivery.notification
    address = unseal(channel.sealed_address).decode()
    if chat_address := chat_urls.to_apprise(address):  # some stored webhooks have a URL of Discord or Slack
        address = chat_address
    elif channel.kind == Channel.Kind.WEBHOOK:
        secrets = [unseal(sealed) for sealed in _sealed_secrets(channel, now)]
        body = make_cloud_event(delivery)
        return WebhookPost(address, body, _signed_headers(webhook_id(delivery), body, secrets=secrets, now=now))
    if notification is None:
        return PushMessage(address, "Winecellar", labels.TEST_TEXT)
    more_wines = report_pushes.count_other_wines(delivery, now=now)
    with written_for(channel.user.format_region):
        return PushMessage(
            address, labels.headline(notification), labels.push_text(notification, more_wines=more_wines)
        )


def _sealed_secrets(channel: Channel, now: datetime) -> list[str]:
    """Returns the new secret, and the old one while its owner switches over."""
    old = channel.sealed_old_secret if channel.old_secret_until and channel.old_secret_until > now else ""
    return [sealed for sealed in (channel.sealed_secret, old) if sealed]


def webhook_id(delivery: ChannelDelivery) -> str:
    """Returns the same id on every attempt, so that receivers can ignore repetitions."""
    notification = delivery.notification
    if notification is None:
        return f"test_{unique_name(delivery.pk, delivery.created_at)}.{delivery.channel_id}"
    return f"{notification.event_id}.{notification.alert_id}.{delivery.channel_id}"


def make_cloud_event(delivery: ChannelDelivery) -> bytes:
    """Returns the notification as a CloudEvent, with the same bytes on every attempt."""
    notification = delivery.notification
    event = {
        "specversion": "1.0",
        "id": webhook_id(delivery),
        "source": settings.SITE_URL,
        "type": NOTIFIED_TYPE if notification else TEST_TYPE,
        "time": _format_time((notification or delivery).created_at),
        "datacontenttype": "application/json",
        "data": _event_data(notification) if notification else {"message": labels.TEST_TEXT},
    }
    return dumps(event).encode()


def _event_data(notification: Notification) -> dict[str, Any]:
    stated = original_of(notification.price, notification.currency)
    return {
        "message": labels.headline(notification),
        "alert_id": notification.alert_id,
        "event_id": notification.event_id,
        "wine_id": notification.wine_id,
        "wine_name": one_line(notification.wine.full_name),
        "merchant_name": one_line(notification.merchant_name),
        "currency": notification.currency,
        "new_price": notification.new_price,
        "old_price": notification.old_price,
        "target": notification.target,
        "shop_price": stated.amount,
        "shop_currency": stated.currency,
        "terms": notification.facts.terms,
        "occurred_at": _format_time(notification.occurred_at),
        "wine_url": labels.wine_url(notification),
        "alert_url": labels.alert_url(notification),
        **({"more_wines": notification.more_wines} if notification.is_found_wine else {}),
    }


def _format_time(at: datetime) -> str:
    return at.isoformat(timespec="seconds").replace("+00:00", "Z")


def _signed_headers(id_: str, body: bytes, *, secrets: Sequence[bytes], now: datetime) -> dict[str, str]:
    """Returns the headers of Standard Webhooks, with a signature for each secret."""
    signed = Signed(id_, str(int(now.timestamp())), "")
    return {
        "Content-Type": "application/cloudevents+json",
        "User-Agent": "Winecellar",
        "webhook-id": id_,
        "webhook-timestamp": signed.timestamp,
        "webhook-signature": " ".join(sign(secret, signed, body) for secret in secrets),
    }


def perform(task: Task) -> ChannelResult:
    """Sends one notification. Never raises for what the receiver does."""
    match task:
        case ChannelResult():
            return task
        case PushMessage():
            return _push(task)
    try:
        with tracing.client_span("POST", **{"http.request.method": "POST"}):
            response = safe_http.post(
                task.url,
                task.body,
                task.headers,
                seconds=settings.CHANNEL_TIMEOUT.total_seconds(),
                own_servers=settings.ALERT_SERVERS,
            )
    except safe_http.RefusedAddressError as error:
        return ChannelResult(AttemptResult.FAILED, str(error))
    except NoAnswerError as error:
        return ChannelResult(AttemptResult.FAILED, str(error), may_have_happened=error.may_have_happened)
    answer = describe_status(response.status)
    if 200 <= response.status < 300:
        return ChannelResult(AttemptResult.DELIVERED, answer)
    if response.status == HTTP_GONE:
        return ChannelResult(AttemptResult.GONE, answer)
    is_lost = response.status in GATEWAY_LOST_ANSWER
    return ChannelResult(
        AttemptResult.FAILED,
        answer,
        response.retry_after,
        is_lost,
        is_rate_limit=response.status == HTTP_TOO_MANY_REQUESTS,
    )


def _push(task: PushMessage) -> ChannelResult:
    try:
        with tracing.client_span("push"):
            apprise_services.send(task.address, title=task.title, text=task.text)
    except ServiceRateLimitError as error:
        return ChannelResult(AttemptResult.FAILED, str(error), error.retry_after, is_rate_limit=True)
    except (apprise_services.RefusedServiceError, NotDeliveredError) as error:
        return ChannelResult(AttemptResult.FAILED, str(error))
    return ChannelResult(AttemptResult.DELIVERED, labels.SERVICE_ACCEPTED)


def record(results: Sequence[tuple[Message, ChannelResult | None]]) -> None:
    """Saves the results, and publishes retries in the transaction that acknowledges the attempts."""
    has_failures = any(outcome and outcome.result is AttemptResult.FAILED for _, outcome in results)
    downtimes = read_downtimes() if has_failures else NO_DOWNTIMES
    now = timezone.now()
    channel_ids = {message.number("channel_id") for message, _ in results}
    locked = Channel.objects.filter(pk__in=channel_ids).select_for_update(no_key=True).order_by("pk")
    channels = {channel.pk: channel for channel in locked}
    ids = [message.number("channel_delivery_id") for message, _ in results]
    queued = ChannelDelivery.objects.filter(pk__in=ids, state=State.QUEUED).select_for_update(no_key=True)
    deliveries = {delivery.pk: delivery for delivery in queued.order_by("pk")}
    # A batch may have two attempts at one delivery. The first result counts, so those that succeeded come first.
    for message, outcome in sorted(
        results, key=lambda each: each[1] is None or each[1].result != AttemptResult.DELIVERED
    ):
        delivery = deliveries.pop(message.number("channel_delivery_id"), None)
        channel = channels.get(delivery.channel_id) if delivery else None
        if delivery is None or channel is None:  # removed or settled meanwhile
            if outcome and outcome.result is AttemptResult.POSTPONED:
                _publish_again(message, seconds=0)  # if its wine was withdrawn, `prepare` has yet to replace it
            continue
        if outcome is None:
            _settle(delivery, State.UNWANTED, now)
        else:
            _apply(delivery, channel, outcome, message, _measure_times(delivery, downtimes, now), now)


def _measure_times(delivery: ChannelDelivery, downtimes: Downtimes, now: datetime) -> DeliveryTimes:
    back_for = now - downtimes.back_at if downtimes.back_at else timedelta.max
    return DeliveryTimes(
        running=downtimes.running_time(delivery.created_at, now),
        off=downtimes.time_off(delivery.created_at, now),
        waking=back_for if back_for < settings.SITE_CATCH_UP_TIME else None,
    )


def _apply(
    delivery: ChannelDelivery,
    channel: Channel,
    outcome: ChannelResult,
    message: Message,
    times: DeliveryTimes,
    now: datetime,
) -> None:
    pause = (channel.retry_at - now).total_seconds() if channel.retry_at else 0.0
    next_step = decide_next(
        outcome,
        tries=delivery.tries,
        given_up=channel.given_up,
        wait=max(pause, 0.0),
        limits=_retry_limits(is_test=delivery.is_test),
        uniform=random.uniform,
        times=times,
    )
    delivery.answer = outcome.message[:120]
    if outcome.result is AttemptResult.FAILED and not outcome.may_have_happened and delivery.open_attempts:
        delivery.open_attempts -= 1  # the next attempt checks the price again
    match next_step:
        case DeliveryRetry(delay=delay, counts=counts):
            if counts:
                delivery.tries += 1
                channel.retry_at = now + timedelta(seconds=delay)
                channel.save(update_fields=["retry_at"])
            delivery.save(update_fields=["tries", "answer", "open_attempts"])
            _publish_again(message, seconds=delay)
        case DeliveryEnd(is_delivered=True):
            channel.last_delivery_at, channel.retry_at, channel.given_up = now, None, 0
            channel.save(update_fields=["last_delivery_at", "retry_at", "given_up"])
            _settle(delivery, State.DELIVERED, now)
            if delivery.is_test:
                end_delays_of_key(SUBSCRIPTION, message.key)
        case DeliveryEnd(off_because=off_because):
            _settle(delivery, State.GIVEN_UP, now)
            if delivery.notification_id and not outcome.is_rate_limit:
                channel.given_up += 1
            if off_because and channel.off_at is None:
                channel.off_at, channel.off_because = now, off_because[:200]
            channel.save(update_fields=["given_up", "off_at", "off_because"])


def _publish_again(message: Message, *, seconds: float) -> None:
    cause = message.attributes.get("caused_by", message.event_id)
    attributes = follow_up(message.attributes, caused_by=cause)
    command = delivery_command(message.number("channel_delivery_id"), message.number("channel_id"), attributes)
    publish([command], delay=timedelta(seconds=seconds))


def _settle(delivery: ChannelDelivery, state: State, now: datetime) -> None:
    attempts = 1 if state in (State.DELIVERED, State.GIVEN_UP) else 0
    ChannelDelivery.objects.filter(pk=delivery.pk).update(
        state=state,
        settled_at=now,
        tries=F("tries") + attempts,
        answer=delivery.answer,
        open_attempts=delivery.open_attempts,
    )


def _retry_limits(*, is_test: bool) -> ChannelRetryLimits:
    """Returns the limits. A test is not retried, since a person is waiting, and never turns the channel off."""
    if is_test:
        return ChannelRetryLimits((), settings.CHANNEL_LONGEST_WAIT, give_ups=settings.CHANNEL_GIVE_UPS + 1_000)
    return ChannelRetryLimits(settings.CHANNEL_RETRY_DELAYS, settings.CHANNEL_LONGEST_WAIT, settings.CHANNEL_GIVE_UPS)
