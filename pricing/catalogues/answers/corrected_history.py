"""Replaces what misread lists have put into the history by what they say with the corrected answers.

The importer calls it once the last list has corrected the offers on sale. It takes the kept lists through the ordinary
rules for prices again, in memory, beside the events that were true. The prices of a list that we no longer have leave
the history. It changes nothing where the history already agrees with the lists, so it can be repeated.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from decimal import Decimal
from functools import partial
from typing import Any

from django.conf import settings
from django.db.models import Exists, OuterRef, Q

from pricing import callbacks, price_rules
from pricing.callbacks import CorrectedPrices, PriceSince
from pricing.catalogues import leases
from pricing.catalogues.answers import changed_answers, kept_lists
from pricing.catalogues.answers.kept_lists import CorrectedRow, KeptList
from pricing.catalogues.reports import changes
from pricing.catalogues.rows.row_source import imported_files
from pricing.constants import PRICE_CURRENCY
from pricing.currencies import exchange_rates
from pricing.events import CORRECTION_ATTRIBUTE, READ_AGAIN_FOR_HISTORY
from pricing.file_coverage import Coverage
from pricing.history import moved_prices, reduction_store, removing
from pricing.history.moved_prices import WinePriceEvent
from pricing.listings import state
from pricing.listings.identifying.wines import describe
from pricing.listings.recording import find_doubted_offers
from pricing.listings.settling import lock_wines
from pricing.models import AnyOffer, CatalogueFile, Listing, Wine
from pricing.offers.services import OfferChanges
from pricing.offers.store import read_offers
from pricing.price_rules import PRICE_FIELDS, OfferState, PriceObservation, WineTerms
from pricing.sale_states import ENDS_BY_HELD_PRICE, EndReason, SaleState
from pricing.times import INSTANT

WINES_AT_ONCE = 1_000
ATTRIBUTES = {CORRECTION_ATTRIBUTE: READ_AGAIN_FOR_HISTORY}
# Without its list, we cannot tell whether these have made a price wrong, unless a later list shows it for the offer.
MAY_CHANGE_ANY_PRICE = {"currency", changed_answers.BOTTLE_OR_CASE}
MAY_CHANGE_EACH_PRICE = {"decimal_sign", "unit", changed_answers.PRICE_COLUMN}


@dataclass(frozen=True)
class _Correction:
    """`misread` has the files that were read with the `changed` answers, newest first, and `lists` the kept ones."""

    file: CatalogueFile
    changed: set[str]
    misread: Sequence[CatalogueFile]
    lists: Sequence[KeptList]
    now: datetime

    def list_at(self, at: datetime) -> KeptList | None:
        return next((each for each in self.lists if each.has_time(at)), None)

    def is_misread(self, event: WinePriceEvent) -> bool:
        """Returns whether a misread file has brought this price or return, and its list does not vouch for it."""
        if event.price_usd is None or not any(file.as_of <= event.at <= file.after_last_row for file in self.misread):
            return False
        kept = self.list_at(event.at)
        return kept is None or (event.terms, *_quoted(event)) not in kept.unplaced


def correct(file: CatalogueFile, misread: Sequence[CatalogueFile], *, now: datetime) -> None:
    """Corrects the history, the ended offers, the alerts and the file's report of changes."""
    last = misread[0]
    changed = changed_answers.find_changed(file.read_with, file.sheets, last)
    reader = kept_lists.KeptListReader(file)
    correction = _Correction(file, changed, misread, reader.read_misread(misread), now)

    offered = AnyOffer.objects.filter(merchant=file.merchant_id, seen_at__gte=min(each.as_of for each in misread))
    listed = {wine_id for kept in correction.lists for wine_id, _ in kept.rows}
    wine_ids = sorted(listed.union(offered.values_list("wine", flat=True)))
    terms_by_wine = defaultdict(set)
    for kept in correction.lists:
        for wine_id, terms in kept.rows:
            terms_by_wine[wine_id].add(terms)
    for start in range(0, len(wine_ids), WINES_AT_ONCE):
        chunk = wine_ids[start : start + WINES_AT_ONCE]
        with leases.fenced(file):
            _correct_wines(correction, chunk, {(each, terms) for each in chunk for terms in terms_by_wine[each]})
    if file.read_with.is_corrected_copy:
        _report_changes(correction, reader)


def note_corrected(file: CatalogueFile, misread: Sequence[CatalogueFile]) -> None:
    """Gives the misread files the answers that now hold for them. Call it in the transaction that ends the import."""
    corrected = [kept_lists.correct_settings(each, file, misread[0]) for each in misread]
    by_name = {sheet["name"]: sheet for sheet in file.sheets or ()}
    for each, read_with in zip(misread, corrected, strict=True):
        each.settings = read_with
        for sheet in each.sheets or ():
            if new := by_name.get(sheet["name"]):
                changed_answers.take_answers(sheet, new)
    CatalogueFile.objects.bulk_update(misread, ["settings", "sheets"], batch_size=100)


def _correct_wines(correction: _Correction, wine_ids: list[str], listed: set[WineTerms]) -> None:
    merchant, now = correction.file.merchant, correction.now
    listings = {each.pk: each for each in state.locking_rows().filter(merchant=merchant, wine__pk__any_of=wine_ids)}
    wines = lock_wines(wine_ids)
    events: dict[WineTerms, list[WinePriceEvent]] = defaultdict(list)
    for wine_id, of_wine in moved_prices.find_events_by_wine(wine_ids).items():
        for event in of_wine:
            if event.merchant_id == merchant.pk:
                events[wine_id, event.terms].append(event)
    stored = read_offers(merchant, wine_ids)
    lists = {key: _select_believed(correction.lists, key, events[key]) for key in {*listed, *events}}
    keys = sorted(key for key in lists if _is_wrong(correction, key, events[key], lists[key]))

    names = {wine_id: wine.name_in_events for wine_id, wine in wines.items()}
    replay = OfferChanges(merchant, names, {}, now, settings.FEED_HOLD_FACTOR)
    prices = _convert_prices(correction.lists, keys)
    removed: list[tuple[str, WinePriceEvent]] = []
    corrected = []
    for key in keys:
        wrong = [event for event in events[key] if correction.is_misread(event)]
        true = [event for event in events[key] if not (event.late or event in wrong)]
        right = _replay(replay, key, true, lists[key], prices)
        listing = _correct_listing(correction.lists, key, listings)
        kept_event_id = _correct_offer(replay, key, stored.get(key), {each.event_id for each in wrong}, listing)
        removed += [(key[0], event) for event in wrong if event.event_id != kept_event_id]
        before = [event for event in events[key] if event.at < correction.file.as_of]
        corrected.append(CorrectedPrices(key[0], key[1], _list_observed(before), right))

    replay.held_prices.clear()
    replay.newest_words.clear()
    replay.changed = {key for key in keys if replay.offers.get(key) not in (None, stored.get(key))}
    replay.write()
    for wine_id, terms in set(keys).intersection(stored) - replay.offers.keys():
        AnyOffer.objects.filter(merchant=merchant, wine=wine_id, terms=terms).delete()
    if removed:
        removing.remove_events(removed, now=now)

    if "tax" in correction.changed:
        _correct_tax(correction, wines)
        others = {key: _list_observed(events[key]) for key in stored.keys() - set(keys)}
        corrected += [CorrectedPrices(*key, observed, observed) for key, observed in others.items()]
    if corrected:
        is_tax = "tax" in correction.changed
        callbacks.correct_alerts(merchant=merchant, corrected=corrected, is_tax_corrected=is_tax, now=now)


def _quoted(event: WinePriceEvent) -> tuple[str, Decimal | None]:
    return (event.native_currency, event.native_price) if event.native_currency else (PRICE_CURRENCY, event.price_usd)


def _select_believed(lists: Sequence[KeptList], key: WineTerms, events: Sequence[WinePriceEvent]) -> list[KeptList]:
    return [kept for kept in lists if not _was_kept_out(kept, key, events)]


def _was_kept_out(kept: KeptList, key: WineTerms, events: Sequence[WinePriceEvent]) -> bool:
    """Returns whether a list's amount was held or removed. A correction that leaves the amount cannot vouch for it."""
    old, new = kept.old_rows.get(key), kept.rows.get(key)
    if not (old and new and old.price and old.price == new.price):
        return False
    earlier = [event for event in events if event.at <= kept.until and not event.is_availability]
    last = next((event for event in reversed(earlier) if not event.late), None)
    if last is None:
        return bool(earlier)
    return not kept.has_time(last.at) and _quoted(last) != old.observe(key, kept.until).quoted_price


def _is_wrong(
    correction: _Correction, key: WineTerms, events: Sequence[WinePriceEvent], lists: Sequence[KeptList]
) -> bool:
    """Returns whether an offer's history differs from its corrected rows, or may differ from the lists that we lack."""
    prices = [event for event in events if not (event.is_availability or event.late)]
    listed = {}
    for kept in lists:
        if (row := kept.rows.get(key)) and row.price:
            listed[kept.until] = row.observe(key, kept.until).quoted_price
    corrected = {kept.until for kept in lists if correction.changed != {"tax"} and not kept.has_same_price(key)}
    for until in corrected.intersection(listed):
        earlier = [event for event in prices if event.at <= until]
        if not earlier or _quoted(earlier[-1]) != listed[until]:
            return True

    may_be_wrong = MAY_CHANGE_EACH_PRICE if listed else MAY_CHANGE_EACH_PRICE | MAY_CHANGE_ANY_PRICE
    for event in filter(correction.is_misread, prices):
        own_list = correction.list_at(event.at)
        if own_list and own_list.until in corrected and listed.get(own_list.until) != _quoted(event):
            return True
        if not own_list and correction.changed & may_be_wrong:
            return True
    return False


def _convert_prices(
    lists: Sequence[KeptList], keys: Iterable[WineTerms]
) -> dict[tuple[WineTerms, datetime], PriceObservation]:
    rows = ((key, kept.rows.get(key), kept.file.as_of) for key in keys for kept in lists)
    observations = exchange_rates.convert_to_usd([row.observe(key, at) for key, row, at in rows if row and row.price])
    return {(each.wine_terms, each.occurred_at): each for each in observations}


def _replay(
    replay: OfferChanges,
    key: WineTerms,
    true: Sequence[WinePriceEvent],
    lists: Sequence[KeptList],
    prices: Mapping[tuple[WineTerms, datetime], PriceObservation],
) -> list[PriceSince]:
    """Takes an offer through its true events and the lists, in the order of time. Returns its prices.

    A list's price comes after the events of its own time, since the wrong answer may have ended the offer then. Its
    lack of a price comes after those of its last row, which have usually ended the offer already.
    """
    steps = [(event.at, False, partial(_take_event, replay, key, event)) for event in true]
    for kept in lists:
        if price := prices.get((key, kept.file.as_of)):
            steps.append((kept.file.as_of, True, partial(_take_price, replay, price)))
        else:
            steps.append((kept.file.after_last_row, True, partial(_take_absence, replay, key, kept)))

    observed = []
    for at, _, take in sorted(steps, key=lambda step: step[:2]):
        take()
        if offer := replay.offers.get(key):
            price_usd = None if offer.withdrawn_at else offer.price_usd
            observed.append(PriceSince(at, price_usd, offer.native_price, offer.native_currency))
    return observed


def _take_event(replay: OfferChanges, key: WineTerms, event: WinePriceEvent) -> None:
    """Applies an event that is in the history already."""
    offer, now = replay.offers.get(key), replay.now
    price = PriceObservation(key[0], event.price_usd, event.at, event.native_price, event.native_currency, terms=key[1])
    if not event.is_availability:
        replay.offers[key] = price_rules.apply_price(price, offer, event_id=event.event_id, now=now)
    elif offer and event.price_usd is None:
        replay.offers[key] = price_rules.end_offer(offer, EndReason.ENDED, at=event.at, now=now)
    elif offer and offer.withdrawn_at:
        replay.offers[key] = price_rules.return_offer(offer, price, event_id=event.event_id, now=now)


def _take_price(replay: OfferChanges, price: PriceObservation) -> None:
    offer = replay.offers.get(price.wine_terms)
    if offer and offer.withdrawn_at and offer.seen_at == price.occurred_at:
        price = replace(price, occurred_at=price.occurred_at + INSTANT)
    replay.add(replace(price, listed_at=price.occurred_at), ATTRIBUTES)


def _take_absence(replay: OfferChanges, key: WineTerms, kept: KeptList) -> None:
    offer, file = replay.offers.get(key), kept.file
    if offer is None or offer.withdrawn_at:
        return
    if key in kept.rows:
        replay.end(key, EndReason.SOLD_OUT, file.as_of, ATTRIBUTES)
    elif offer.listed_at and file.coverage == Coverage.WHOLE and not file.read_with.keeps_missing_rows:
        replay.end(key, EndReason.MISSING, file.after_last_row, ATTRIBUTES)


def _correct_listing(lists: Sequence[KeptList], key: WineTerms, listings: Mapping[int, Listing]) -> Listing | None:
    """Returns the listing that last had a price for the offer. One that has left the list gets that price."""
    rows: list[CorrectedRow] = [row for kept in lists if (row := kept.rows.get(key)) and row.price]
    listing = listings.get(rows[-1].listing_id) if rows else None
    if listing and not listing.in_file and listing.state != SaleState.ON_SALE:
        listing.terms, listing.last_price, listing.currency = key[1], rows[-1].price, rows[-1].currency
        state.save([listing])
    return listing


def _correct_offer(
    replay: OfferChanges, key: WineTerms, stored: OfferState | None, wrong_ids: set[str], listing: Listing | None
) -> str:
    """Leaves in `replay` the offer to store, or none if it has never had a true price. It puts none on sale.

    Returns the ID of a misread event that has to stay, since the offer is on sale at its price.
    """
    replayed = replay.offers.get(key)
    if stored is None:
        if replayed:
            reason = EndReason.read(listing.reason, listing.state) if listing else EndReason.NOT_CONFIRMED
            replay.end(key, reason, None, ATTRIBUTES)
        return ""

    replay.offers[key] = stored
    if stored.event_id not in wrong_ids:
        return ""
    if not stored.withdrawn_at and (replayed is None or replayed.quoted_price != stored.quoted_price):
        return stored.event_id
    if replayed is None:
        if stored.reason not in ENDS_BY_HELD_PRICE:  # without the offer, the next list would publish that price
            del replay.offers[key]
        return ""
    price: dict[str, Any] = {name: getattr(replayed, name) for name in (*PRICE_FIELDS, "event_id", "occurred_at")}
    price["tax"] = stored.tax
    replay.offers[key] = replace(stored, **price)
    return ""


def _list_observed(events: Iterable[WinePriceEvent]) -> list[PriceSince]:
    """Gives a return the amount of the price before it."""
    observed: list[PriceSince] = []
    last = None
    for event in events:
        if event.late:
            continue
        last = last if event.is_availability else event
        if last:
            price_usd = event.price_usd and last.price_usd
            observed.append(PriceSince(event.at, price_usd, last.native_price, last.native_currency))
    return observed


def _correct_tax(correction: _Correction, wines: Mapping[str, Wine]) -> None:
    """Corrects the offers that have ended since the first misread list. The history does not store the tax."""
    file = correction.file
    wrong = changed_answers.find_replaced(file.read_with, correction.misread[0])["tax"]
    listings = Listing.objects.filter(merchant=file.merchant_id, wine=OuterRef("wine"), tax="")
    first_end = min(each.after_last_row for each in correction.misread)
    ended = AnyOffer.objects.filter(
        Exists(listings), merchant=file.merchant_id, wine__pk__any_of=list(wines), tax=wrong
    )
    was_listed = [
        key[0] for kept in correction.lists for key, row in kept.rows.items() if row.price and key[0] in wines
    ]
    ended = ended.filter(
        Q(withdrawn_at__gt=first_end + INSTANT) | Q(withdrawn_at__isnull=False, wine__pk__any_of=was_listed)
    )
    ended.update(tax=file.read_with.file["tax"] or file.read_with.merchant_tax)
    reduction_store.forget_wines(list(wines))
    describe(wines=list(wines.values()), now=correction.now)


def _report_changes(correction: _Correction, reader: kept_lists.KeptListReader) -> None:
    """Compares the last list with the one before it. Without that one, the report names no changes."""
    file, lists = correction.file, correction.lists
    file.changes = {name: value for name, value in (file.changes or {}).items() if name == changes.UNCLEAR}
    if lists and file.is_sent:
        last = lists[-1]
        earlier = imported_files(file.merchant_id).filter(as_of__lt=last.file.as_of).exclude(coverage=Coverage.LATE)
        previous = earlier.first()
        before = lists[-2] if len(lists) > 1 else None
        if previous and not before and previous not in correction.misread:
            before = reader.read(previous, previous.read_with, until=previous.after_last_row)
        doubted = find_doubted_offers(file.merchant, {wine_id for wine_id, _ in last.rows})
        if previous is None:
            changes.compare(file.changes, (), _list_undoubted(last, doubted))
        elif before and before.file.coverage == last.file.coverage == Coverage.WHOLE:
            changes.compare(file.changes, _list_undoubted(before, doubted), _list_undoubted(last, doubted))
    with leases.fenced(file):
        file.save(update_fields=["changes"])


def _list_undoubted(kept: KeptList, doubted: set[WineTerms]) -> list[changes.OnSale]:
    return [each for each in kept.on_sale if (each.wine_id, each.terms) not in doubted]
