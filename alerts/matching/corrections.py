"""Moves alerts along with a correction, and adjusts them to the offers that their wine and its vintages have now.

A correction is not a price change, so it causes no “new low” and no “down another 5%”. It causes an email only if an
alert that was waiting is met by a current offer of its wine. Alerts with matches are adjusted by the rule, when
`wine.corrected` reaches alert-matching.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from django.db.models import Q, QuerySet
from django.utils import timezone

from alerts import services
from alerts.cover.offers import AlertOffers
from alerts.cover.wines import wines_of
from alerts.decide.memories import MemoryWriter, copy_matches
from alerts.decide.triggers import Occasion
from alerts.matching.rechecks import recheck
from alerts.models import Alert, AlertMatch, Notification, PageRequest
from jobs.messages import Message
from pricing.history.past_prices import PastPrices
from pricing.history.recent_prices import load_histories
from pricing.models import IN_CATALOGUE, FollowedBottle, Wine
from pricing.money.conversion import CurrencyAmount, original_of
from pricing.offers.selectors import CurrentOffer, WineOffers
from pricing.shopper import Shopper

State = Alert.State


def move_alerts(
    *,
    source_id: str,
    target_id: str,
    ids: Collection[int] | None,
    page_ids: Collection[int],
    divided_shops: Collection[str],
    now: datetime,
    wrong_since: datetime | None = None,
) -> list[int]:
    """Moves the source's alerts with these IDs, or all, and returns the IDs of those moved.

    Alerts that were created for the pages `page_ids` move too. `divided_shops` have prices of both wines, which were
    mixed until now. Call it with both wines locked, after their offers have moved. For an undo, `wrong_since` is the
    time of the correction.
    """
    of_wines = Alert.objects.filter(wine__in=[source_id, target_id])
    matched_ids = list(AlertMatch.objects.filter(wine=source_id).values_list("alert", flat=True))
    of_target = AlertMatch.objects.filter(wine=target_id).values_list("alert", flat=True) if wrong_since else ()
    concerned = of_wines | Alert.objects.filter(pk__in={*matched_ids, *of_target})
    list(concerned.select_for_update(no_key=True).order_by("pk").values_list("pk"))
    moving = of_wines.filter(wine=source_id)
    if ids is not None:
        for_pages = PageRequest.objects.filter(source__in=page_ids).values("alert")
        followers = FollowedBottle.objects.filter(source__in=page_ids, private_wine=None).values("user")
        moving = moving.filter(Q(pk__in=ids) | Q(pk__in=for_pages) | Q(user__in=followers))
    moved = list(moving.values_list("pk", flat=True))
    Alert.objects.filter(pk__in=moved).update(wine=target_id)
    copy_matches(matched_ids if ids is None else moved, source_id=source_id, target_id=target_id)
    if ids is None:
        unsent = Notification.objects.filter(state__in=[Notification.State.QUEUED, Notification.State.COLLECTED])
        unsent.filter(alert__in=matched_ids, vintage=source_id, open_attempts=0).update(vintage=target_id)
    if wrong_since:
        _forget_in_searches([source_id, target_id], now)
    for wine_id in (source_id, target_id):
        _adjust(Alert.objects.filter(wine=wine_id), divided_shops, now, wrong_since)
    return moved


def _forget_in_searches(wine_ids: Collection[str], now: datetime) -> None:
    """Lets searches with a price find these wines anew, since they may have known one as the other."""
    matches = AlertMatch.objects.filter(wine__in=wine_ids, alert__wine=None, alert__target__isnull=False)
    memories = MemoryWriter(now)
    memories.sum_up(matches.values_list("alert", flat=True))
    matches.delete()
    memories.write()


def follow_vintages(messages: Sequence[Message]) -> None:
    """Adjusts the alerts for any vintage of the wines that are the messages' keys (vintage-alerts)."""
    wines = Wine.objects.filter(pk__in={message.key for message in messages})
    related = Wine.objects.filter(family_id__in=wines.values("family_id"))
    alerts = Alert.live.filter(wine__in=related).exclude(vintage_name="")
    locked, now = services.lock_alerts(alerts), timezone.now()
    if alert_ids := [alert.pk for alert in locked if not alert.has_matches]:
        _adjust(Alert.objects.filter(pk__in=alert_ids), (), now)
    watched = wines_of([alert for alert in locked if alert.has_matches and alert.state != State.PENDING])
    recheck({alert_id: of_alert.ids for alert_id, of_alert in watched.items()}, Occasion.COVERED, now=now)


def _adjust(
    rows: QuerySet[Alert], divided_shops: Collection[str], now: datetime, wrong_since: datetime | None = None
) -> None:
    """Arms the alerts that were misled or are no longer met, and queues checks of those that wait and are met now."""
    all_alerts = list(rows.order_by("pk"))
    alerts = [alert for alert in all_alerts if not alert.has_matches]
    offers = AlertOffers(alerts)
    undecided = _find_undecided(alerts)
    misled = _find_misled({alert.pk: alert for alert in alerts}, offers, divided_shops) - undecided

    to_arm = set(misled)
    # The check of a pending alert is queued under the wine that it had.
    to_check = [alert for alert in all_alerts if alert.state == State.PENDING and not alert.deleted_at]
    for alert in alerts:
        if not is_watching(alert, now):
            continue
        if services.is_met(alert, offers):
            is_waiting = alert.state == State.ARMED or alert.pk in misled
            if is_waiting and alert.kind != Alert.Kind.LOW:
                to_check.append(alert)
        elif alert.state == State.FIRED and alert.pk not in undecided:
            to_arm.add(alert.pk)

    _arm(to_arm)
    # A wrong price must not keep back the email about a right one.
    Alert.objects.filter(pk__in=misled).update(**services.NO_MEMORY)
    outdated = [alert.pk for alert in alerts if _has_noted_lost_price(alert, offers)]
    Alert.objects.filter(pk__in=outdated).update(highest_price=None)
    # A check alone takes what is in stock for known.
    back = [alert for alert in to_check if alert.kind == Alert.Kind.BACK and alert.state == State.ARMED]
    if wrong_since:
        back = _keep_restocked(back, offers, since=wrong_since, now=now)
    Alert.objects.filter(pk__in=[alert.pk for alert in back]).update(recheck_at=now)
    services.check_again(to_check)


def is_watching(alert: Alert, now: datetime) -> bool:
    if alert.deleted_at or alert.state in (State.PAUSED, State.PENDING):
        return False
    return alert.expires_at is None or alert.expires_at > now


def _has_noted_lost_price(alert: Alert, offers: AlertOffers) -> bool:
    """Returns whether drops count from a price below that of its last email, which no offer of its wines has now."""
    if alert.highest_price is None or alert.last_notified_price is None:
        return False
    stated = CurrencyAmount(alert.highest_price, alert.highest_currency or alert.currency)
    noted, best = offers.offers.converter.convert(stated, alert.currency), offers.best(alert)
    return noted < alert.last_notified_price and (best is None or best.price > noted)


def _arm(alert_ids: Collection[int]) -> None:
    fired = Alert.objects.filter(pk__in=alert_ids, state=State.FIRED)
    fired.update(state=State.ARMED, snoozed_until_rise=False, known_offer_id="")


def _keep_restocked(alerts: Sequence[Alert], offers: AlertOffers, *, since: datetime, now: datetime) -> list[Alert]:
    """Leaves out the alerts with a wine that its shops have had in stock ever since that time."""
    histories = load_histories({wine_id for alert in alerts for wine_id in offers.wine_ids(alert)}, since=since)

    def was_always_in_stock(wine_id: str, shopper: Shopper) -> bool:
        current = offers.offers
        past = PastPrices(histories[wine_id], current.of(wine_id), shopper, current.converter, now=now)
        prices = past.prices_after(since)
        is_unbroken = bool(prices) and prices[0].at <= since and past.longest_absence(ended_after=since) is None
        return is_unbroken and current.best(shopper, wine_id) is not None

    return [
        alert
        for alert in alerts
        if not any(was_always_in_stock(wine_id, offers.shopper(alert)) for wine_id in offers.wine_ids(alert))
    ]


def _find_undecided(alerts: Sequence[Alert]) -> set[int]:
    """Returns the alerts that have emailed a vintage which an upgrade may still give to their family.

    Armed now, they would repeat that email.
    """
    unplaced = Wine.objects.filter(IN_CATALOGUE, family_id=None)
    any_vintage = [alert.pk for alert in alerts if alert.any_vintage]
    sent = Notification.objects.filter(alert__in=any_vintage, vintage__isnull=False)
    return set(sent.filter(Q(vintage__in=unplaced) | Q(alert__wine__in=unplaced)).values_list("alert", flat=True))


def _find_misled(alerts: Mapping[int, Alert], offers: AlertOffers, divided_shops: Collection[str]) -> set[int]:
    """Returns the alerts whose last notification was about a price that has left their wine or its vintages."""
    emailed_ids = [alert.pk for alert in alerts.values() if alert.last_notified_at]
    sent = Notification.objects.filter(alert__in=emailed_ids, withdrawn=False, is_outdated=False)
    misled = set()
    for row in sent.select_related("vintage").order_by("alert_id", "-id").distinct("alert_id"):
        row.alert = alerts[row.alert_id]
        wine_ids, wine_id = offers.wine_ids(row.alert), row.current_wine_id
        candidates = offers.offers.of(wine_id) if wine_id in wine_ids else []
        at_shop = [
            offer for offer in candidates if (offer.merchant_name, offer.terms) == (row.merchant_name, row.facts.terms)
        ]
        emailed = original_of(row.price, row.currency)
        if all(_is_other_listing(offer, emailed, offers.offers, divided_shops) for offer in at_shop):
            misled.add(row.alert_id)
    return misled


def _is_other_listing(
    offer: CurrentOffer, emailed: CurrencyAmount, offers: WineOffers, divided_shops: Collection[str]
) -> bool:
    """Returns whether the shop's offer is now that of a listing which costs more than the one that has left."""
    return offer.merchant_id in divided_shops and offers.priced(offer, emailed.currency).price > emailed.amount
