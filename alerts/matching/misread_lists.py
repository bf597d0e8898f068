"""Makes alerts count from a merchant's corrected prices, after an operator has changed an answer about its lists.

Only a target that the corrected price meets is news.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime
from decimal import Decimal

from alerts import services
from alerts.cover.offers import AlertOffers
from alerts.cover.twins import with_twins
from alerts.cover.wines import alerts_covering
from alerts.decide.triggers import Occasion
from alerts.matching.corrections import is_watching
from alerts.matching.rechecks import recheck
from alerts.models import Alert, AlertMatch, Notification
from pricing.callbacks import CorrectedPrices, PriceSince
from pricing.currencies.display_currency import latest_converter
from pricing.models import Merchant
from pricing.money.conversion import CurrencyAmount, Priced, original_of, stated_price
from pricing.sale_states import EndReason
from pricing.shopper import OfferKey, assumed_conditions

State = Alert.State
# The history has such an offer end with its last list, although we went on showing it.
ENDED_IN_HINDSIGHT = (EndReason.ENDED_BY_OPERATOR, EndReason.MERCHANT_SILENT)
RightAmounts = Mapping[tuple[str, CurrencyAmount], CurrencyAmount | None]  # by wine and wrong amount


def correct_alerts(
    *, merchant: Merchant, corrected: Sequence[CorrectedPrices], is_tax_corrected: bool, now: datetime
) -> None:
    """Corrects targets and memories, and has alerts checked. Call it with the corrected wines locked."""
    by_wine = defaultdict(list)
    for each in corrected:
        by_wine[each.wine_id].append(each)
    cover = alerts_covering(set(by_wine))
    concerned = Alert.objects.filter(wine__pk__any_of=list(by_wine)) | Alert.objects.filter(pk__in=cover.by_alert)
    alerts = list(concerned.select_for_update(no_key=True).order_by("pk"))

    retargeted = set()
    for alert in alerts:
        if alert.kind == Alert.Kind.PERCENT and _correct_target(alert, merchant, by_wine, is_tax_corrected, now):
            retargeted.add(alert.pk)
    amounts = _pair_amounts(by_wine)
    misled = _correct_memories(alerts, merchant, amounts)

    watching = [alert for alert in alerts if is_watching(alert, now)]
    own = [alert for alert in watching if not alert.has_matches and alert.kind != Alert.Kind.LOW]
    offers = AlertOffers(own)
    to_check = []
    for alert in own:
        is_known = alert.state == State.FIRED and alert.pk not in misled
        if services.is_met(alert, offers) != is_known:
            to_check.append(alert)
    services.check_again(to_check)

    met = set(AlertMatch.objects.filter(wine__in=by_wine, state=State.FIRED).values_list("alert", "wine"))
    to_recheck = {}
    for alert in watching:
        if alert.has_matches and alert.target and (is_tax_corrected or alert.pk in retargeted):
            wine_ids = [each for each in cover.by_alert.get(alert.pk, ()) if each in by_wine]
            unmet = tuple(each for each in wine_ids if (alert.pk, each) not in met)
            if unmet:
                to_recheck[alert.pk] = unmet
    recheck(to_recheck, Occasion.RECHECK, now=now)


def _correct_target(
    alert: Alert,
    merchant: Merchant,
    by_wine: Mapping[str, Sequence[CorrectedPrices]],
    is_tax_corrected: bool,
    now: datetime,
) -> bool:
    """Applies the percentage to the corrected best price of the time when it was set. Returns whether that differs.

    We do not store when a percentage was edited, so an edited one counts from today's price.
    """
    assert alert.percent is not None
    first_price = alert.price_when_created
    is_edited = alert.edit_count > 0 and alert.target != (
        first_price and services.apply_percent(first_price, alert.percent)
    )
    set_at = now if is_edited else alert.created_at
    offers = AlertOffers([alert], earlier=set_at)
    shopper, wine_ids = offers.shopper(alert), offers.wine_ids(alert)
    corrected = {
        (each.wine_id, OfferKey(merchant.pk, each.terms)): each
        for wine_id in wine_ids
        for each in by_wine.get(wine_id, ())
    }
    stored = {(offer.wine_id, offer.key): offer for offer in offers.offers.of(*wine_ids)}

    others = [offer.earlier for key, offer in stored.items() if key not in corrected and shopper.counts(offer)]
    if not any(others) or any(offer.reason in ENDED_IN_HINDSIGHT for key, offer in stored.items() if key in corrected):
        corrected = {key: _without_ends(each) for key, each in corrected.items()}
    counted = [each for key, each in corrected.items() if shopper.counts(stored.get(key) or assumed_conditions(key[1]))]
    had_price = {each.wine_id for each in corrected.values() if _price_at(each.wrong, set_at)}
    wrong = _lowest([*others, *(_price_at(each.wrong, set_at) for each in counted)], alert)
    right = _lowest(
        [*others, *(_price_from(each.right, set_at) for each in counted if each.wine_id in had_price)], alert
    )
    may_count_differently = is_tax_corrected and bool(had_price) and not alert.includes_untaxed
    if right is None or (right == wrong and not may_count_differently):
        return False

    alert.target = services.apply_percent(right, alert.percent)
    Alert.objects.filter(pk__in=with_twins(alert.user_id, [alert.pk]) | {alert.pk}).update(target=alert.target)
    if not is_edited:
        Alert.objects.filter(pk=alert.pk).update(price_when_created=right)
    return True


def _without_ends(prices: CorrectedPrices) -> CorrectedPrices:
    wrong, right = ([each for each in side if each.price_usd] for side in (prices.wrong, prices.right))
    return prices._replace(wrong=wrong, right=right)


def _price_at(prices: Sequence[PriceSince], at: datetime) -> PriceSince | None:
    earlier = [each for each in prices if each.at <= at]
    return earlier[-1] if earlier and earlier[-1].price_usd else None


def _price_from(prices: Sequence[PriceSince], at: datetime) -> PriceSince | None:
    """Returns the price at that time, or the next one if that has left the history."""
    return _price_at(prices, at) or next((each for each in prices if each.at > at and each.price_usd), None)


def _lowest(prices: Iterable[Priced | None], alert: Alert) -> Decimal | None:
    convert = latest_converter().convert
    return min((convert(stated_price(each), alert.currency) for each in prices if each), default=None)


def _pair_amounts(by_wine: Mapping[str, Sequence[CorrectedPrices]]) -> RightAmounts:
    pairs = {}
    for wine_id, offers in by_wine.items():
        true_amounts = {stated_price(price) for each in offers for price in each.right if price.price_usd}
        for wrong in (price for each in offers for price in each.wrong if price.price_usd):
            if stated_price(wrong) not in true_amounts:
                right = next(filter(None, (_price_from(each.right, wrong.at) for each in offers)), None)
                pairs[wine_id, stated_price(wrong)] = stated_price(right) if right else None
    return pairs


def _correct_memories(alerts: Sequence[Alert], merchant: Merchant, amounts: RightAmounts) -> set[int]:
    """Replaces the wrong prices that drops are measured from. Returns the alerts that start anew instead.

    These have one memory, of an email about a wrong price. It must not keep back the email about the right one.
    """
    for match in AlertMatch.objects.filter(wine__in={wine_id for wine_id, _ in amounts}, alert__in=alerts):
        _replace_amount(match, match.wine_id, "price", "currency", amounts)
        _replace_amount(match, match.wine_id, "highest_price", "highest_currency", amounts)

    own = {alert.pk: alert for alert in alerts if not alert.has_matches and alert.kind != Alert.Kind.BACK}
    for alert in own.values():
        _replace_amount(alert, alert.wine_id or "", "highest_price", "highest_currency", amounts)
    sent = Notification.objects.filter(alert__in=own, withdrawn=False, is_outdated=False)
    misled = set()
    for row in sent.order_by("alert_id", "-id").distinct("alert_id"):
        row.alert = own[row.alert_id]
        emailed = (row.current_wine_id, original_of(row.price, row.currency))
        if row.alert.last_notified_at and row.merchant_name == merchant.name and emailed in amounts:
            misled.add(row.alert_id)
    Alert.objects.filter(pk__in=misled, state=State.FIRED).update(state=State.ARMED, snoozed_until_rise=False)
    Alert.objects.filter(pk__in=misled).update(**services.NO_MEMORY)
    return misled


def _replace_amount(row: Alert | AlertMatch, wine_id: str, amount: str, currency: str, amounts: RightAmounts) -> None:
    key = (wine_id, CurrencyAmount(getattr(row, amount), getattr(row, currency)))
    if key in amounts:
        right = amounts[key]
        values = {amount: right.amount, currency: right.currency} if right else {amount: None, currency: ""}
        type(row).objects.filter(pk=row.pk).update(**values)
