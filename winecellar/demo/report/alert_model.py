"""Predicts the notifications of a run with a model that is independent of the product. Queries nothing.

The model implements what the pages promise. An armed alert notifies when a price reaches its target, and is then
disarmed. It notifies again if a price is a further step below the last email or, once that is a week old, below the
highest best price since. It is armed again when the best price is above the target. A wine that sells out and returns
continues where it was, and an offer that returns at the price of this week's email is no news. The demo has no
cooldown and no month without stock, so they are not modelled.
Prices are in dollars, at exchange rates that stay the same. Offers on special terms do not count.

Just before sending, the product checks the price again, and may reprice or withdraw the notification. The result
depends on how far the workers were behind, so the model follows every possible timing. It accepts a change that the
product recorded only if one of these timings explains it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from decimal import Decimal

Prices = Mapping[tuple[str, str], Decimal | None]  # (wine id, merchant id) → price, or None if out of stock
MerchantPrice = tuple[str, Decimal]  # merchant id and price
ALWAYS, NEVER = datetime.min.replace(tzinfo=UTC), datetime.max.replace(tzinfo=UTC)


@dataclass(frozen=True, slots=True)
class PriceEvent:
    """A published price change. Without a price the offer was withdrawn; `is_return`: it is back at its old price."""

    event_id: str
    wine_id: str
    merchant_id: str
    price_usd: Decimal | None
    is_return: bool = False
    published_at: datetime = ALWAYS
    terms: str = ""


@dataclass(frozen=True, slots=True)
class ExpectedNotification:
    alert_id: int
    event_id: str


@dataclass(frozen=True, slots=True)
class RecordedNotification:
    """The product's record of a notification.

    `offer` is the final one, or None if it was withdrawn. The notifications of one email share a command.
    """

    wine_id: str
    offer: MerchantPrice | None
    command_id: str = ""
    acked_at: datetime = NEVER


@dataclass(frozen=True, slots=True)
class ModelMemory:
    """`highest` is the highest best price since the last email, `recent_price` that email's if it is of this week."""

    is_armed: bool = True
    highest: Decimal | None = None
    recent_price: Decimal | None = None

    @classmethod
    def after_email(cls, price: Decimal) -> ModelMemory:
        return cls(is_armed=False, highest=price, recent_price=price)


@dataclass(frozen=True, slots=True)
class AlertModel:
    """An alert at the start of the run. `merchant_id` None: any merchant."""

    id: int
    wine_id: str
    merchant_id: str | None
    target: Decimal
    memory: ModelMemory = ModelMemory()

    def covers(self, wine_id: str, merchant_id: str) -> bool:
        return wine_id == self.wine_id and self.merchant_id in (None, merchant_id)


def expected_notifications(
    *,
    alerts: Iterable[AlertModel],
    prices: Prices,
    events: Sequence[PriceEvent],
    further_fall: Decimal,
    superseded: Collection[ExpectedNotification] = (),
    recorded: Mapping[ExpectedNotification, RecordedNotification] | None = None,
) -> list[ExpectedNotification]:
    """Returns the notifications that these events cause, in order.

    prices        the offers before the first event
    further_fall  the share by which a price must drop
    superseded    the (alert, event) pairs that the product skipped because a newer price of the offer had come. They
                  are skipped here too, but only if there is such a price.
    recorded      all notifications of the run
    """
    latest = set({(event.wine_id, event.merchant_id, event.terms): event.event_id for event in events}.values())
    skipped = {each for each in superseded if each.event_id not in latest}
    expected = [
        ExpectedNotification(alert.id, event_id)
        for alert in alerts
        for event_id in _AlertSimulation(alert, prices, events, further_fall).run(skipped, recorded or {})
    ]
    positions = {event.event_id: position for position, event in enumerate(events)}
    return sorted(expected, key=lambda each: positions[each.event_id])


@dataclass(frozen=True, slots=True)
class _ModelNotification:
    """A notification in the model.

    `change` is the repricing or withdrawal that the product recorded, until the model has explained it.
    """

    event_id: str
    memory_before: ModelMemory
    change: RecordedNotification | None


@dataclass(frozen=True, slots=True)
class _ModelState:
    """One possible state of an alert, with the notifications that were not withdrawn.

    `emailed_position` is that of the event whose price a check has put into the last email.
    """

    memory: ModelMemory
    notifications: tuple[_ModelNotification, ...] = ()
    emailed_position: int = -1


class _AlertSimulation:
    """Replays the events of one alert."""

    def __init__(self, alert: AlertModel, prices: Prices, events: Iterable[PriceEvent], further_fall: Decimal) -> None:
        self._alert, self._further_fall = alert, further_fall
        self._events = [each for each in events if alert.covers(each.wine_id, each.merchant_id) and not each.terms]
        # The prices by merchant before each event, and after the last.
        self._offers = [{merchant: price for (wine, merchant), price in prices.items() if alert.covers(wine, merchant)}]
        for event in self._events:
            self._offers.append(self._offers[-1] | {event.merchant_id: event.price_usd})
        self._best = [min(filter(None, offers.values()), default=None) for offers in self._offers]

    def run(
        self, skipped: Collection[ExpectedNotification], recorded: Mapping[ExpectedNotification, RecordedNotification]
    ) -> list[str]:
        """Returns the events that notify, under the timing that best explains the product's records."""
        states = [_ModelState(self._alert.memory)]
        for position, event in enumerate(self._events):
            key = ExpectedNotification(self._alert.id, event.event_id)
            states = _best_explained(states, until=event.published_at)
            # Matching can pass over the prices that led to one which has been emailed already.
            ahead = [state for state in states if position <= state.emailed_position]
            states = [replace(state, memory=self._follow(state.memory, position)) for state in states]
            if key not in skipped:
                states = [self._match(state, event, recorded.get(key)) for state in states]
            states += ahead
            states = [state for state in states if _has_notified(state, event) == (key in recorded)] or states
            for state in states:  # also visits the new states, since several checks can run between two events
                states += [new for new in dict.fromkeys(self._check_prices(state, position)) if new not in states]
        return [notification.event_id for notification in _best_explained(states, until=NEVER)[0].notifications]

    def _follow(self, memory: ModelMemory, position: int) -> ModelMemory:
        """Returns the memory after the event at this position, if that sends no email."""
        memory = self._see(memory, self._best[position])
        is_back = self._best[position] is None and self._events[position].merchant_id in self._offers[position]
        if is_back and memory.highest is not None and memory.highest <= self._alert.target:
            memory = replace(memory, is_armed=False)
        return self._see(memory, self._best[position + 1])

    def _see(self, memory: ModelMemory, best: Decimal | None) -> ModelMemory:
        if best is None:
            return replace(memory, is_armed=True)
        highest = memory.highest and max(memory.highest, best)
        return replace(memory, is_armed=memory.is_armed or best > self._alert.target, highest=highest)

    def _match(self, state: _ModelState, event: PriceEvent, record: RecordedNotification | None) -> _ModelState:
        price = event.price_usd
        if price is None or not self._is_news(state.memory, price):
            return state
        if event.is_return and price == state.memory.recent_price:
            return replace(state, memory=replace(state.memory, is_armed=False))
        change = record if record and record.offer != (event.merchant_id, price) else None
        notification = _ModelNotification(event.event_id, state.memory, change)
        return _ModelState(ModelMemory.after_email(price), (*state.notifications, notification))

    def _is_news(self, memory: ModelMemory, price: Decimal) -> bool:
        earlier = memory.recent_price or memory.highest
        has_dropped = earlier is not None and price <= earlier * (1 - self._further_fall)
        return price <= self._alert.target and (memory.is_armed or has_dropped)

    def _check_prices(self, state: _ModelState, position: int) -> Iterator[_ModelState]:
        """Yields the state after each recorded change that is justified while matching is at this position."""
        for index, notification in enumerate(state.notifications):
            change, earlier, later = notification.change, state.notifications[:index], state.notifications[index + 1 :]
            if change is None or self._events[position].published_at > change.acked_at:
                continue
            if not later:
                yield from self._check_newest(state, position, change)
            elif change.offer is None:  # a newer notification replaces this one
                successor = replace(later[0], memory_before=notification.memory_before)
                yield replace(state, notifications=(*earlier, successor, *later[1:]))

    def _check_newest(self, state: _ModelState, position: int, change: RecordedNotification) -> Iterator[_ModelState]:
        """The check reads the current offers, which may be ahead of matching."""
        *earlier, newest = state.notifications
        for current in range(position, len(self._events)):
            if self._events[current].published_at > change.acked_at:
                break
            offers, best = self._offers[current + 1], self._best[current + 1]
            memory = self._see(newest.memory_before, best)
            if best is None or not self._is_news(memory, best):
                if change.offer is None:
                    is_armed = memory.is_armed or state.memory.is_armed
                    yield _ModelState(replace(memory, is_armed=is_armed), tuple(earlier))
            elif change.offer in [(merchant_id, best) for merchant_id in offers if offers[merchant_id] == best]:
                yield _ModelState(ModelMemory.after_email(best), (*earlier, replace(newest, change=None)), current)


def _has_notified(state: _ModelState, event: PriceEvent) -> bool:
    return bool(state.notifications) and state.notifications[-1].event_id == event.event_id


def _best_explained(states: Sequence[_ModelState], *, until: datetime) -> list[_ModelState]:
    """Returns the states with the fewest unexplained changes up to that time."""
    unexplained = {
        state: sum(1 for each in state.notifications if each.change and each.change.acked_at <= until)
        for state in states
    }
    fewest = min(unexplained.values())
    return [state for state, count in unexplained.items() if count == fewest]
