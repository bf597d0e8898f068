"""Decides about list waits: products that a webhook has changed, and that their followed shop's list has yet to show.

With shown_prices.py, whose `settle` decides whether a price is certain or in doubt, this is one state machine. Each
product is in one of these states:

none     It has no wait, so we believe the list.
quiet    Its wait remembers what webhooks have replaced, so that a cached list cannot bring that back.
urgent   The same, and we read the list early (early_readings.py), and then every five minutes until it answers.
doubted  The same, and the wait holds a price as the merchant has entered it. The list's answer is paired with it.

The table has the state that follows each event:

event                             what becomes of its price   none     quiet    urgent   doubted  function
--------------------------------  --------------------------  -------  -------  -------  -------  ---------------
A webhook…
  changes nothing                 recorded, unless in doubt   none     quiet    urgent   doubted  begin
  has a certain price, or none    recorded                    quiet    quiet    urgent   urgent   begin
  has a price in doubt            waits; the offer stays      doubted  doubted  doubted  doubted  hold_prices
  leaves a variation to the list  the offer ends              urgent   urgent   urgent   urgent   begin
  is older than the last list     dropped                     urgent   urgent   urgent   doubted  begin
  is unused, as from a copy       dropped                     none     quiet    urgent   doubted  unused_webhooks.py
  comes while we have no list     judged without a list       none     none     none     none     begin
The shop's list…
  was read before the wait        dropped                     -        quiet    urgent   doubted  drop_outdated
  lags behind the webhook         dropped                     -        urgent   urgent   doubted  finish_list
  answers                         recorded                    none     none     none     none     end_answered
  stops, or fails for 30 minutes  judged without a list       -        none     none     none     give_up
An export…
  has a certain price, or none    recorded                    none     quiet    urgent   urgent   end_answered
  has a price in doubt            dropped                     none     quiet    urgent   doubted  settle

A list lags if it shows what a webhook has replaced, within CACHE_TIME of that webhook. Otherwise it answers, also by
leaving the product out. Waits compare the shop's own prices, before a plugin's discount. If a price in doubt comes
with another wine's name, the old offer ends.

Call the functions that write in a transaction. Lock order: listings → wines → waits → the shop's row.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from decimal import Decimal

from django.db.models import Exists, F, OuterRef, Q, QuerySet

from pricing.listings import early_readings, shop_products, shown_price_rules, state
from pricing.listings.appearances import NOT_ON_SALE, Appearance
from pricing.models import CatalogueFile, Listing, ListWait, Merchant, PriceSource
from pricing.names.listed import ListedPrice, PricePair

CACHE_TIME = timedelta(minutes=15)  # how far a shop's list may lag behind its webhooks
GIVE_UP_AFTER = timedelta(minutes=30)  # a list that fails has had its two quick retries by then
MAX_REPLACED = 10  # appearances that a wait remembers


def waiting_prices(merchant: Merchant, system_ids: Collection[str]) -> dict[str, Decimal]:
    """Returns the entered prices that wait for the list, by system ID."""
    return {system_id: pair.entered for system_id, pair in waiting_pairs(merchant, system_ids).items() if pair.entered}


def waiting_pairs(merchant: Merchant, system_ids: Collection[str]) -> dict[str, PricePair]:
    """Returns the same prices, each with the amount that its webhook has displayed."""
    if not system_ids:
        return {}
    waits = [wait for wait in _load(merchant, system_ids).values() if wait.entered_price]
    return {wait.system_id: PricePair(wait.entered_price, wait.displayed_price) for wait in waits}


def hold_prices(
    merchant: Merchant, doubted: Sequence[ListedPrice], listings: Mapping[str, Listing], *, now: datetime
) -> list[ListedPrice]:
    """Keeps the offers of a webhook's doubted products, and saves the webhook's time with their locked `listings`.

    Returns the products that have no offer to keep, for the caller to record without a price.
    """
    unpriced = []
    for price in _find_new_doubts(merchant, doubted, listings):
        listing = listings.get(price.system_id)
        at = min(price.occurred_at, now)  # the shop's clock must not make the list's answer look old
        if listing and _offers_same_wine(listing, price):
            Listing.objects.filter(pk=listing.pk).update(occurred_at=at, price_digest=None)
        else:
            unpriced.append(replace(price, in_stock=False, pair=None, occurred_at=at))
    return unpriced


def _find_new_doubts(
    merchant: Merchant, doubted: Sequence[ListedPrice], listings: Mapping[str, Listing]
) -> list[ListedPrice]:
    """Returns the doubted prices that are neither late nor waiting already."""
    if not doubted:
        return []
    waiting = waiting_prices(merchant, listings.keys())
    new_doubts = []
    for price in doubted:
        old = Appearance.of_listing(listings.get(price.system_id), waiting.get(price.system_id))
        new = Appearance.of_price(price, is_entered=True)
        if new != old and not _is_late(price, listings):
            new_doubts.append(price)
    return new_doubts


def _offers_same_wine(listing: Listing, price: ListedPrice) -> bool:
    return listing.price is not None and not state.contradicts(price.listed, listing)


def begin(
    merchant: Merchant,
    *,
    before: Mapping[str, Listing],
    certain: Sequence[ListedPrice],
    doubted: Sequence[ListedPrice],
    awaited: Collection[str],
    now: datetime,
) -> None:
    """Begins or renews the waits of a webhook that has just been recorded.

    `before` has its listings as they were, by system ID. `awaited` are the system IDs of variations of which only the
    list can tell whether they are on sale.
    """
    shop = early_readings.select_shops_with_list().filter(merchant=merchant).only("checked_at").first()
    if shop is None:
        _select(merchant, before).delete()  # the webhook has replaced a price that may still wait
        return

    sent = [*certain, *doubted]
    late = {price.system_id for price in sent if _is_late(price, before)}
    system_ids = before.keys() | {price.system_id for price in sent}
    system_ids -= _find_superseded(shop, certain, before)
    after = shop_products.load_by_system_id(merchant.pk, system_ids)
    appearances = _describe_webhook(after, certain, doubted)
    doubted_pairs = {price.system_id: price.pair for price in doubted if price.system_id not in late}

    begun = []
    for wait in _load_or_make(merchant, system_ids.union(awaited), now):
        old = Appearance.of_listing(before.get(wait.system_id), wait.entered_price)
        new = appearances.get(wait.system_id, NOT_ON_SALE)
        is_awaited = wait.system_id in awaited
        if new != old or is_awaited:
            _renew(wait, old, now)
            _expect(wait, new, is_late=wait.system_id in late, is_awaited=is_awaited)
            if pair := doubted_pairs.get(wait.system_id):
                _note_display(wait, new, pair, before.get(wait.system_id))
            begun.append(wait)

    _save(begun)
    state.expect_row([after[wait.system_id] for wait in begun if wait.system_id in after])
    if any(wait.is_urgent for wait in begun):
        early_readings.ask_for_list(merchant, now=now)


def _find_superseded(shop: PriceSource, prices: Sequence[ListedPrice], listings: Mapping[str, Listing]) -> set[str]:
    """Returns the late products that no list can have overtaken, since we have read none. They leave no doubt."""
    since_last_list = [price for price in prices if shop.checked_at and price.occurred_at > shop.checked_at]
    return {price.system_id for price in since_last_list if _is_late(price, listings)}


def _describe_webhook(
    listings: Mapping[str, Listing], certain: Sequence[ListedPrice], doubted: Sequence[ListedPrice]
) -> dict[str, Appearance]:
    """Returns how a webhook shows its products, by system ID. Those that it has removed are only in `listings`."""
    appearances = {system_id: Appearance.of_listing(listing) for system_id, listing in listings.items()}
    for price in certain:
        appearances[price.system_id] = Appearance.of_price(price)
    for price in doubted:
        appearances[price.system_id] = Appearance.of_price(price, is_entered=True)
    return appearances


def _load_or_make(merchant: Merchant, system_ids: Collection[str], now: datetime) -> list[ListWait]:
    """Returns a wait for each product, in the order of their locks. The new ones are not saved."""
    waits = {each: ListWait(merchant=merchant, system_id=each, began_at=now) for each in sorted(system_ids)}
    waits.update(_load(merchant, system_ids))
    return list(waits.values())


def _is_late(price: ListedPrice, listings: Mapping[str, Listing]) -> bool:
    listing = listings.get(price.system_id)
    return listing is not None and state.is_older(price, listing)


def _renew(wait: ListWait, old: Appearance, now: datetime) -> None:
    """Starts a wait again, and remembers the appearance that the webhook has replaced."""
    if now - wait.began_at > CACHE_TIME:
        wait.replaced = []
    if any(old != earlier and old.may_appear_as(earlier) for earlier in _list_replaced(wait)):
        old = old._replace(is_entered=False)  # it is an earlier price without VAT, or else visitors saw it as entered
    if old not in _list_replaced(wait):
        wait.replaced = [*wait.replaced, old.as_json()][-MAX_REPLACED:]
    wait.began_at = now


def _expect(wait: ListWait, new: Appearance, *, is_late: bool, is_awaited: bool) -> None:
    """Notes the price that waits, and whether we read the list early."""
    if is_late:
        wait.is_urgent = True  # a list that has overtaken a webhook may have come from a cache
        return

    wait.entered_price = new.price if new.is_entered else None
    wait.displayed_price = None
    if new.is_entered or is_awaited:
        wait.is_urgent = True
    if not is_awaited:  # if the product is back as it was, that no longer counts as replaced
        wait.replaced = [old.as_json() for old in _list_replaced(wait) if not old.may_appear_as(new)]


def _note_display(wait: ListWait, new: Appearance, sent: PricePair, listing: Listing | None) -> None:
    """Notes what a doubted price's webhook displays. If only that is new, the list may answer with the known price."""
    wait.displayed_price = sent.shown
    if listing and shown_price_rules.is_own_price_unchanged(sent, state.price_pair(listing)):
        unchanged = new._replace(price=listing.shown_price, is_entered=False)
        wait.replaced = [old.as_json() for old in _list_replaced(wait) if old != unchanged]


def note_restoring(merchant: Merchant, doubted: Sequence[ListedPrice]) -> None:
    """Lets the list answer with a restored product's earlier price, if that is the entered one with VAT.

    After any other webhook that could be a cached price from before a cut, but nobody reprices a product in the bin.
    """
    restored = {price.system_id: Appearance.of_price(price, is_entered=True) for price in doubted}
    waits = list(_load(merchant, restored).values())
    for wait in waits:
        new = restored[wait.system_id]
        wait.replaced = [old.as_json() for old in _list_replaced(wait) if not new.may_appear_as(old)]
    _save(waits)


def is_answer(wait: ListWait, listed: Appearance, *, read_at: datetime) -> bool:
    """Returns whether we believe a list that shows the product like this."""
    if read_at < wait.began_at:
        return False
    if read_at >= wait.began_at + CACHE_TIME:
        return True
    return not any(old.may_appear_as(listed) for old in _list_replaced(wait))


def drop_outdated(file: CatalogueFile, rows: Sequence[ListedPrice]) -> list[ListedPrice]:
    """Returns a file's rows without those that are no answer to their waits."""
    if not file.is_shop_list:
        return list(rows)
    outdated = _find_outdated(file, {row.system_id: Appearance.of_price(row) for row in rows})
    return [row for row in rows if row.system_id not in outdated]


def drop_awaited(file: CatalogueFile, missing: Sequence[str]) -> list[str]:
    """Returns the source IDs that a file lacks, without those whose absence is no answer to their waits."""
    if not file.is_shop_list:
        return list(missing)
    listings = state.locking_rows().filter(merchant=file.merchant_id, source_id__any_of=missing)
    system_ids = {listing.source_id: listing.system_id for listing in listings}
    outdated = _find_outdated(file, dict.fromkeys(system_ids.values(), NOT_ON_SALE))
    return [source_id for source_id in missing if system_ids.get(source_id) not in outdated]


def _find_outdated(file: CatalogueFile, listed: Mapping[str, Appearance]) -> set[str]:
    waits = _load(file.merchant, listed).values()
    return {wait.system_id for wait in waits if not is_answer(wait, listed[wait.system_id], read_at=file.as_of)}


def end_answered(file: CatalogueFile, rows: Sequence[ListedPrice], listings: Mapping[str, Listing]) -> None:
    """Ends the waits of the rows that `drop_outdated` has let through, unless their listings have newer data.

    The row of an export ends no wait, but replaces the price that waits.
    """
    recorded = [row.system_id for row in rows if row.system_id and not _is_late(row, listings)]
    waits = _select(file.merchant, recorded).filter(began_at__lte=file.as_of)
    if file.is_shop_list:
        waits.delete()
    elif file.is_shop_export:
        waits.update(entered_price=None)


def finish_list(
    file: CatalogueFile, find_listed: Callable[[Collection[str]], Collection[str]], *, is_whole_shop: bool
) -> None:
    """Ends the waits that a list has answered without a usable row. Those that it lags behind become urgent."""
    met = ListWait.objects.filter(merchant=file.merchant_id, began_at__lte=file.as_of)
    waits = list(met.select_for_update(skip_locked=True))  # a webhook is renewing the locked ones
    listed = set(find_listed([wait.system_id for wait in waits]))
    answered = []
    lagging = []
    for wait in waits:
        is_gone = wait.system_id not in listed and is_answer(wait, NOT_ON_SALE, read_at=file.as_of)
        if is_gone or file.as_of >= wait.began_at + CACHE_TIME:
            answered.append(wait.system_id)
        elif is_whole_shop or wait.system_id in listed:
            lagging.append(wait.system_id)
    _select(file.merchant, answered).delete()
    _select(file.merchant, lagging).update(is_urgent=True)


def select_hopeless(now: datetime) -> QuerySet[ListWait]:
    """Selects the waits that we give up: we no longer read their list, or it still fails after GIVE_UP_AFTER."""
    shop = early_readings.select_shops_with_list().filter(merchant=OuterRef("merchant"))
    keeps_failing = Exists(shop.exclude(error="")) & Q(began_at__lte=now - GIVE_UP_AFTER)
    return ListWait.objects.filter(~Exists(shop) | keeps_failing)


def give_up(merchant: Merchant, system_ids: Collection[str]) -> None:
    """Ends hopeless waits. After the last urgent one, the next doubt tries the list at once."""
    _select(merchant, system_ids).delete()
    if not ListWait.objects.filter(merchant=merchant, is_urgent=True).exists():
        early_readings.stop_asking(merchant)


def select_shops_to_ask_again() -> QuerySet[Merchant]:
    """Selects the merchants with an urgent wait for which no list is on its way."""
    idle = early_readings.select_shops_with_list().filter(asked_at=None, file__status__in=CatalogueFile.FINISHED)
    urgent = ListWait.objects.filter(is_urgent=True)
    return Merchant.objects.filter(pk__in=idle.values("merchant")).filter(pk__in=urgent.values("merchant"))


def adopt_stored_doubts(source: PriceSource) -> None:
    """Gives waits to the doubts that are stored only as an entered price that is neither shown nor on offer."""
    if source.merchant is None or source.asked_at is None:
        return
    unshown = state.locking_rows().filter(merchant=source.merchant, shown_price=None, price__isnull=False)
    listings = list(unshown.filter(entered_price__isnull=False).exclude(entered_price=F("price")))
    waits = []
    for listing in listings:
        wait = ListWait(merchant=source.merchant, system_id=listing.system_id, began_at=source.asked_at)
        wait.replaced = [Appearance.of_listing(listing).as_json()]
        wait.entered_price = listing.entered_price
        wait.is_urgent = True
        waits.append(wait)
        listing.entered_price, listing.shown_price = None, listing.price
    state.save(listings)
    ListWait.objects.bulk_create(waits, ignore_conflicts=True)


def _select(merchant: Merchant, system_ids: Iterable[str]) -> QuerySet[ListWait]:
    return ListWait.objects.filter(merchant=merchant, system_id__any_of=list(system_ids))


def _load(merchant: Merchant, system_ids: Iterable[str]) -> dict[str, ListWait]:
    return {wait.system_id: wait for wait in _select(merchant, system_ids)}


def _list_replaced(wait: ListWait) -> list[Appearance]:
    return [Appearance.from_json(each) for each in wait.replaced]


def _save(waits: Sequence[ListWait]) -> None:
    ListWait.objects.bulk_create(
        waits,
        update_conflicts=True,
        unique_fields=["merchant", "system_id"],
        update_fields=["began_at", "replaced", "entered_price", "displayed_price", "is_urgent"],
    )
