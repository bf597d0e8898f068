"""Compares wines with the alerts whose searches cover them (the search-alerts subscription).

It compares the offers as they are now with what each alert remembers of each wine, so repeated and late messages do no
harm. What has to be emailed is only marked as found; alerts/found/ reports it. Batches take turns, so that a price
cannot pass between the keys of a new search and its first check. Locks the alerts in id order, and then their matches.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from decimal import Decimal

from django.db.models import Count, Q
from django.utils import timezone

from alerts import labels
from alerts.cover import searches as coverage
from alerts.cover.countries import find_countries
from alerts.decide.context import load_repeat_rules
from alerts.decide.replay import parse_event
from alerts.decide.rules import AlertDecision, AlertSnapshot, DecisionOutcome, OfferView
from alerts.eligibility import has_confirmed_address
from alerts.events import CHECK_SEARCH, check_search_command
from alerts.found.matches import MatchWriter, load_matches, snapshot_for, update_states
from alerts.models import Alert, AlertMatch, Decision
from alerts.offer_facts import OfferFacts, original
from alerts.report.waiting import request_reports
from alerts.searches.changes import OfferChange, WineChange, read_changes
from alerts.searches.rules import NOTE_PRICE, OfferCause, WineSituation, decide_on_wine
from jobs.lib.database import fetch_tuples
from jobs.messages import Message
from jobs.outbox import publish
from pricing.events import WINE_CORRECTED, WINE_INDEXED
from pricing.money.conversion import Converted
from pricing.offers.arrivals import load_arrivals
from pricing.offers.selectors import CurrentOffer, load_offers
from pricing.times import WEEK

WINES_PER_CHECK = 500  # a broad search is checked in several commands


def check(message: Message) -> None:
    """Raises PermanentError for a message that `match` would refuse. `match` ignores wines that no search covers."""
    if message.type == CHECK_SEARCH:
        message.number("alert_id")
    elif message.type not in (WINE_INDEXED, WINE_CORRECTED) and coverage.find_covering({message.key}):
        parse_event(message)


def match(messages: Sequence[Message]) -> None:
    """Decides about the alerts that these messages concern. Raises PermanentError for an invalid message."""
    fetch_tuples("SELECT pg_advisory_xact_lock(hashtextextended('search alerts', 0))")
    now = timezone.now()
    checks = [message for message in messages if message.type == CHECK_SEARCH]
    events = [message for message in messages if message.type != CHECK_SEARCH]
    covered = coverage.find_covering({message.key for message in events})
    alerts = _lock_alerts({each.alert_id for each in covered} | {each.number("alert_id") for each in checks}, now)

    wine_ids = {each.wine_id for each in covered if each.alert_id in alerts}
    changes = read_changes(message for message in events if message.key in wine_ids)
    by_alert: dict[int, dict[str, WineChange]] = defaultdict(dict)
    for alert_id, wine_id in covered:
        if alert_id in alerts:
            by_alert[alert_id][wine_id] = changes[wine_id]
    _compare(alerts, by_alert, now)
    _check_alerts(alerts, [message for message in checks if message.number("alert_id") in alerts], now)


def _lock_alerts(ids: Collection[int], now: datetime) -> dict[int, Alert]:
    """Skips those that are off, or whose owner has not confirmed their address. They are checked when that ends."""
    if not ids:
        return {}
    active = Alert.live.exclude(state=Alert.State.PAUSED).exclude(expires_at__lte=now)
    rows = active.filter(has_confirmed_address("user"), pk__in=ids, wine=None)
    return {alert.pk: alert for alert in rows.order_by("pk").select_for_update(no_key=True, of=("self",))}


def _check_alerts(alerts: Mapping[int, Alert], commands: Sequence[Message], now: datetime) -> None:
    """Compares new, changed and resumed alerts with the next wines that they cover."""
    if not commands:
        return
    coverage.save_keys([alerts[pk] for pk in {command.number("alert_id") for command in commands}])
    by_alert: dict[int, dict[str, WineChange]] = defaultdict(dict)
    finished: dict[int, str] = {}
    for command in commands:
        alert = alerts[command.number("alert_id")]
        after = str(command.body.get("after", ""))
        wine_ids = coverage.list_covered(alert.saved_search, limit=WINES_PER_CHECK, after=after)
        by_alert[alert.pk] |= dict.fromkeys(wine_ids, WineChange(command.event_id, OfferCause.CHECK))
        if len(wine_ids) == WINES_PER_CHECK:
            publish([check_search_command(alert.pk, after=wine_ids[-1])])
        else:
            finished[alert.pk] = command.event_id
    _compare(alerts, by_alert, now)
    _finish_checks(finished, now)


def _finish_checks(event_ids: Mapping[int, str], now: datetime) -> None:
    """Activates the alerts, by whose ids the events are given, and has what they have found reported."""
    checked = Alert.objects.filter(pk__in=event_ids)
    checked.filter(state=Alert.State.PENDING).update(state=Alert.State.ARMED)
    update_states(event_ids)
    is_met = Q(matches__state=AlertMatch.State.FIRED) | Q(matches__found_at__isnull=False)
    decisions = [
        Decision(
            alert=alert,
            event_id=event_ids[alert.pk],
            outcome=Decision.Outcome.ARMED,
            reason=labels.search_checked(alert, alert.met),
            decided_at=now,
        )
        for alert in checked.annotate(met=Count("matches", filter=is_met))
    ]
    Decision.objects.bulk_create(decisions, ignore_conflicts=True)
    found = AlertMatch.objects.filter(alert__in=event_ids, found_at__isnull=False)
    request_reports(found.values_list("merchant_id", flat=True).distinct())


def _compare(alerts: Mapping[int, Alert], changes: Mapping[int, Mapping[str, WineChange]], now: datetime) -> None:
    """Decides about each alert and wine of `changes`, and saves the results."""
    if not any(changes.values()):
        return
    comparison = _Comparison(changes, now)
    for alert_id, of_alert in changes.items():
        for wine_id, change in of_alert.items():
            comparison.decide(alerts[alert_id], wine_id, change)
    comparison.writer.write()


class _Comparison:
    """Loads what the decisions about some alerts and wines need, with a fixed number of queries."""

    def __init__(self, changes: Mapping[int, Mapping[str, WineChange]], now: datetime) -> None:
        wine_ids = {wine_id for of_alert in changes.values() for wine_id in of_alert}
        self.now, self.repeat_rules = now, load_repeat_rules()
        self.offers = load_offers(wine_ids)
        self.arrivals = load_arrivals(wine_ids, since=now - WEEK)
        self.countries = find_countries(changes.keys(), self.offers.of(*wine_ids))
        self.matches = load_matches(changes.keys(), wine_ids)
        self.writer = MatchWriter(now)

    def decide(self, alert: Alert, wine_id: str, change: WineChange) -> None:
        stored = self.matches.get((alert.pk, wine_id))
        row = stored or AlertMatch(alert_id=alert.pk, wine_id=wine_id)
        snapshot = snapshot_for(alert, row, country=self.countries.get(alert.pk, ""), converter=self.offers.converter)
        counted = [offer for offer in self.offers.of(wine_id) if snapshot.shopper.counts(offer)]
        best = self.offers.best(snapshot.shopper, wine_id)
        if best and best.price < (alert.saved_search.low or 0):
            best = None
        of_offer = change.of_offer(best.key) if best else OfferChange(OfferCause.NONE, event_id=change.event_id)
        wine = WineSituation(
            best=self._view(best, of_offer, row, alert.currency) if best else None,
            cause=of_offer.cause,
            is_known=stored is not None,
            has_arrived=any(self._has_arrived(offer, since=alert.created_at) for offer in counted),
            is_unconfirmed=any(offer.is_lapsed and self._is_within(offer, snapshot) for offer in counted),
            is_sold_out=any(offer.withdrawn_at for offer in counted),
        )
        decision = decide_on_wine(snapshot, wine, now=self.now, repeat_rules=self.repeat_rules)
        if decision is None:
            return
        is_emailed = decision.outcome is DecisionOutcome.EMAILED
        if decision.reason and change.cause is not OfferCause.CHECK and (is_emailed or row.reported_at):
            self.writer.decisions.append(self._history_entry(row, decision, best, of_offer.event_id))
        if is_emailed and best:
            self.writer.mark_found(row, merchant_id=best.merchant_id, event_id=of_offer.event_id)
        elif decision is NOTE_PRICE and best:
            self.writer.note_price(row, best.stated, merchant_name=best.merchant_name)
        elif stored is None or decision.state != row.state:
            self.writer.set_state(row, decision.state)

    def _view(self, best: CurrentOffer, change: OfferChange, row: AlertMatch, currency: str) -> OfferView:
        is_return = change.cause is OfferCause.BACK_IN_STOCK
        previous: Decimal | None = None
        if change.previous and not is_return:
            previous = self.offers.converter.convert(change.previous, currency)
        if change.cause is OfferCause.CONFIRMED_AGAIN and row.state == AlertMatch.State.ARMED:
            previous = None  # the alert has not seen that price
        return OfferView(
            price=best.price,
            is_current=True,
            best_price=best.price,
            previous_price=previous,
            is_converted=isinstance(best.price, Converted) or isinstance(previous, Converted),
            is_return=is_return,
            was_emailed=is_return and (row.merchant_name, row.last_price) == (best.merchant_name, best.stated),
        )

    def _has_arrived(self, offer: CurrentOffer, *, since: datetime) -> bool:
        arrived_at = self.arrivals.get((offer.wine_id, offer.key))
        return not offer.withdrawn_at and arrived_at is not None and arrived_at >= since

    def _is_within(self, offer: CurrentOffer, alert: AlertSnapshot) -> bool:
        return alert.target is None or self.offers.priced(offer, alert.currency).price <= alert.target

    def _history_entry(
        self, row: AlertMatch, decision: AlertDecision, best: CurrentOffer | None, event_id: str
    ) -> Decision:
        entry = Decision(
            alert_id=row.alert_id,
            wine_id=row.wine_id,
            event_id=event_id,
            outcome=decision.outcome.value,
            reason=decision.reason,
            decided_at=self.now,
        )
        if best:
            entry.price, entry.merchant_name = best.price, best.merchant_name
            entry.offer = OfferFacts(best.terms, best.is_untaxed, original=original(best.price)).to_json()
        return entry
