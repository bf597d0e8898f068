"""A site with one wine and no database, on which a history takes milliseconds.

The offers and their events, the triggers, the rule and the stored memories are the product's. This module does what its
SQL does: it keeps the rows, finds the alerts to trigger at, and wakes those that wait.
"""

from collections import defaultdict
from datetime import timedelta
from decimal import Decimal
from types import SimpleNamespace

from alerts.decide.candidates import LockedAlert
from alerts.decide.inputs import RepeatRules
from alerts.decide.market import WineMarket
from alerts.decide.memories import NOTHING_STORED, StoredMemory
from alerts.decide.origins import StoredOffer
from alerts.decide.triggers import Occasion, Trigger, read_offer_event, read_trigger
from alerts.decide.watches import make_watch, own_memory
from jobs.messages import Message, dumps
from pricing.events import AVAILABILITY_TYPES, LATE_TYPES, OFFER_WITHDRAWN
from pricing.history.past_prices import EndOrReturn, OfferHistory, PriceSeries, to_microseconds
from pricing.money.conversion import Converter, CurrencyAmount, stated_price
from pricing.money.rates import PublishedRate, Rate
from pricing.offers.services import OfferChanges
from pricing.price_rules import PriceObservation
from pricing.sale_states import EndReason
from pricing.shopper import OfferConditions, OfferKey
from tests.helpers.alerts.reference import COOLDOWN

WINE = "wn_4417"
RULES = RepeatRules(further_fall=Decimal("0.05"), cooldown=COOLDOWN)


class SiteInMemory:
    def __init__(self, clock):
        self.clock = clock
        self.offers, self.arrivals, self.log = {}, {}, {}
        self.prices, self.stock_changes = defaultdict(list), defaultdict(list)
        self.alerts, self.memories = {}, {}
        self.rates, self.waiting, self.emails = {}, [], []

    # --- What shops and operators do ---

    def set_rate(self, dollars_per_euro):
        self.rates[self.clock.now.date()] = dollars_per_euro

    def send(self, change, at, *, wine_id=WINE):
        key, offer = (wine_id, ""), self.offers.get(change.shop)
        merchant = SimpleNamespace(pk=change.shop, tax="")
        changes = OfferChanges(merchant, {wine_id: "Wine"}, {key: offer} if offer else {}, self.clock.now)
        if change.cents is None:
            changes.end(key, EndReason.NOT_CONFIRMED if change.is_lapse else EndReason.SOLD_OUT, at, {})
        else:
            amount = Decimal(change.cents) / 100
            native = (amount, change.currency) if change.currency else (None, "")
            dollars = round(amount * self._rate_on(at.date()), 2) if change.currency else amount
            changes.add(PriceObservation(wine_id, dollars, at, *native), {})
        if changes.first_offers and not (change.is_first_import or change.is_merged):
            self.arrivals[change.shop] = self.clock.now
        self.offers[change.shop] = changes.offers[key]
        for new in changes.messages:
            message = Message(0, 0, new.event_id, new.type, new.key, dumps(new.body), dumps(new.attributes), "", 1)
            self._record(change.shop, message, at)

    def _record(self, shop, message, at):
        if message.type in LATE_TYPES:
            return
        self.log[message.event_id] = message
        if message.type in AVAILABILITY_TYPES:
            change = EndOrReturn(at, message.type == OFFER_WITHDRAWN, message.body.get("is_lapse", False))
            self.stock_changes[shop].append(change)
        else:
            amount, currency = stated_price(self.offers[shop])
            self.prices[shop].append(PriceSeries(currency, [to_microseconds(at)], [amount]))
        if message.key == WINE:
            self.waiting.append(read_trigger(message))

    def merge(self, change, at):
        self.send(change, at, wine_id="wn_duplicate")
        self.waiting.append(Trigger("evt_merged", Occasion.CORRECTION, WINE))
        # As matching/corrections.py does, with alerts that have no matches.
        for owner, alert in self.alerts.items():
            if not alert.has_matches and alert.kind != "low" and alert.state == "armed":
                best = self._market([]).best_price_before(alert.shopper(""), WINE)
                if alert.terms().accepts(best):
                    if alert.kind == "back":
                        self.memories[owner] = self.memories[owner]._replace(recheck_at=self.clock.now)
                    self._ask_for_check(owner)

    def redrive(self, which):
        if self.log:
            again = read_trigger(list(self.log.values())[which % len(self.log)])
            self.waiting += [again] if again.wine_id == WINE else []

    # --- What owners do ---

    def create_alert(self, expected):
        kind = {"price": "threshold" if expected.target else "any"}.get(expected.kind, expected.kind)
        self.alerts[expected.owner] = LockedAlert._make([None] * len(LockedAlert._fields))._replace(
            id=len(self.alerts),
            kind=kind,
            currency="USD",
            created_at=self.clock.now,
            wine_id=WINE,
            merchant_id=expected.shop or None,
            has_matches=kind == "any" or "search" in expected.owner,
        )
        self.edit(expected)

    def edit(self, expected):
        self._update(expected.owner, target=expected.target and Decimal(expected.target) / 100)
        self.memories[expected.owner] = NOTHING_STORED
        if not expected.is_paused:
            self._ask_for_check(expected.owner)

    def pause(self, owner):
        self._update(owner, state="paused", snoozed_until=None)

    def resume(self, owner):
        self._ask_for_check(owner)

    def snooze(self, owner, period):
        self._update(owner, snoozed_until=self.clock.now + period)

    def _update(self, owner, **fields):
        self.alerts[owner] = self.alerts[owner]._replace(**fields)

    def _ask_for_check(self, owner):
        self._update(owner, state="pending")
        self.waiting.append(Trigger("evt_check", Occasion.CHECK, WINE, self.alerts[owner].id, asked_at=self.clock.now))

    # --- What workers do ---

    def wake(self):
        now = self.clock.now
        for owner, alert in self.alerts.items():
            is_due = (self.memories[owner].recheck_at or now + timedelta(1)) <= now
            if alert.state == "paused" or (alert.snoozed_until and now < alert.snoozed_until):
                continue
            if alert.snoozed_until or (is_due and not alert.has_matches):
                self._update(owner, snoozed_until=None)
                self._ask_for_check(owner)
            elif is_due:
                self.waiting.append(Trigger("evt_recheck", Occasion.RECHECK, alert_id=alert.id))

    def take_emails(self, batch=200):
        """Returns the owner, the wine and the cents of each email."""
        while self.waiting:
            triggers, self.waiting = self.waiting[:batch], self.waiting[batch:]
            for owner in self.alerts:
                self._match(owner, triggers)
        emails, self.emails = self.emails, []
        return emails

    def _match(self, owner, triggers):
        alert, stored, market = self.alerts[owner], self.memories[owner], self._market(triggers)
        if alert.state == "paused" or not self._is_found(alert, stored, market):
            return
        if not alert.has_matches:
            columns = {name: getattr(stored, name) for name in StoredMemory._fields[4:]}
            own = alert._replace(emailed_price=stored.price, emailed_at=stored.last_notified_at, **columns)
            stored = own_memory(own, {alert.id: CurrencyAmount(stored.price, stored.currency)})
        watch = make_watch([alert], (WINE,), stored, "", market)
        if watch is None:
            return
        if watch.needs_past(market):
            best = market.describe(watch.viewpoint).best
            events = [best.event_id] if best and best.event_id not in market.price_events else []
            market.add_past({WINE: self._histories()}, [read_offer_event(self.log[each]) for each in events])
        decision = watch.decide(market, RULES)
        if decision.memory != watch.memory:
            self.memories[owner] = StoredMemory.of(decision.memory, "USD")
        if not alert.is_pending or watch.trigger.occasion is Occasion.CHECK:
            self._update(owner, state="fired" if decision.memory.is_met else "armed")
        if decision.if_unsent:
            self.emails.append((owner, WINE, int(decision.memory.emailed_price * 100)))

    def _is_found(self, alert, stored, market):
        """The indexes find no alert above its target, unless it is met or has a match."""
        if alert.target is None or alert.state != "armed" or (alert.has_matches and stored is not NOTHING_STORED):
            return True
        in_stock = [offer for offer in market.all_offers() if not offer.withdrawn_at]
        return any(market.converter.convert(offer.stated, "USD") <= alert.target for offer in in_stock)

    def _market(self, triggers):
        offers = [
            StoredOffer(
                WINE,
                OfferConditions(merchant_id=shop),
                stated_price(offer),
                *(offer.occurred_at, offer.updated_at, offer.event_id, offer.withdrawn_at, offer.is_unconfirmed),
            )
            for shop, offer in self.offers.items()
        ]
        today = self.clock.now.date()
        rates = [PublishedRate(today, "EUR", Decimal(1)), PublishedRate(today, "USD", self._rate_on(today))]
        converter = Converter(lambda: rates)
        return WineMarket(
            {WINE: offers}, triggers, converter=converter, find_rates=self._find_rates, now=self.clock.now
        )

    def _rate_on(self, day):
        return self.rates[max((each for each in self.rates if each <= day), default=min(self.rates))]

    def _find_rates(self, wanted):
        per_euro = {"EUR": lambda day: Decimal(1), "USD": self._rate_on}
        return {(code, day): Rate(day, per_euro[code](day), self._rate_on(day)) for code, day in wanted}

    def _histories(self):
        return [
            OfferHistory(
                OfferKey(shop, ""),
                self.prices[shop],
                self.stock_changes[shop],
                stated_price(offer),
                offer.occurred_at,
                offer.withdrawn_at,
                self.arrivals.get(shop),
            )
            for shop, offer in self.offers.items()
        ]
