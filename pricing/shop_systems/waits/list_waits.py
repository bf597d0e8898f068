"""Begins, answers and ends the waits of the products that webhooks have named. `__init__.py` has the rule.

Call the functions that write in a transaction. Lock order: listings → wines → waits → the shop's row.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from decimal import Decimal
from typing import NamedTuple

from django.db.models import F, Q, QuerySet
from django.db.models.functions import Left

from pricing import callbacks
from pricing.listings import state
from pricing.models import CatalogueFile, Listing, ListWait, Merchant, PriceSource
from pricing.names.listed import ListedPrice
from pricing.shop_systems.waits import early_readings, product_requests
from pricing.text import fold

Kind = PriceSource.Kind
CACHE_TIME = timedelta(minutes=15)  # how far a shop's list may lag behind its webhooks
SECOND_REQUEST_AFTER = timedelta(minutes=5)


class FreshAnswer(NamedTuple):
    """What a shop has shown for a product since its webhook. A page has a price for each size. None: not on sale."""

    prices: frozenset[Decimal | None]
    title: str = ""

    @classmethod
    def of_row(cls, row: ListedPrice) -> FreshAnswer:
        return cls(frozenset([price_on_sale(row)]), row.listed.title)

    @classmethod
    def of_wait(cls, wait: ListWait) -> FreshAnswer:
        stored = wait.answer or {"prices": [], "title": ""}
        return cls(frozenset(Decimal(price) if price else None for price in stored["prices"]), stored["title"])

    def as_json(self) -> dict[str, object]:
        return {"prices": sorted(str(price or "") for price in self.prices), "title": self.title}

    def agrees_with(self, price: Decimal | None, title: str) -> bool:
        has_same_words = set(fold(self.title).split()) <= set(fold(title).split())  # a variation adds its options
        return price in self.prices and (price is None or has_same_words)

    @property
    def agrees_with_absence(self) -> bool:
        """Returns whether it is not on sale, or is a variation that its product's page lacks."""
        return self != NO_ANSWER and (None in self.prices or not self.prices)


NO_ANSWER = FreshAnswer(frozenset())
NOT_ON_SALE = FreshAnswer(frozenset([None]))


def price_on_sale(row: ListedPrice) -> Decimal | None:
    return row.price if row.in_stock else None


def begin(
    merchant: Merchant, answers: Mapping[str, FreshAnswer], *, unanswered: Collection[str], now: datetime
) -> None:
    """Begins or renews a wait for each system ID, with what its webhook has shown, and asks a followed shop."""
    shop = _select_shops_with_waits().filter(merchant=merchant).only("kind").first()
    if shop is None or not answers:
        return

    is_shopify = shop.kind == Kind.SHOPIFY
    waits = [
        ListWait(
            merchant=merchant,
            system_id=system_id,
            began_at=now,
            answer=answers[system_id].as_json(),
            is_unanswered=system_id in unanswered,
            is_for_sale=answers[system_id] != NOT_ON_SALE,
            asked_at=None if is_shopify else now,
            checked_at=now if is_shopify else None,
        )
        for system_id in sorted(answers)
    ]
    ListWait.objects.bulk_create(
        waits,
        update_conflicts=True,
        unique_fields=["merchant", "system_id"],
        update_fields=["began_at", "answer", "is_unanswered", "is_for_sale", "asked_at", "checked_at"],
    )
    if not is_shopify:
        product_requests.ask(merchant, now=now)
    elif unanswered:
        early_readings.ask_for_list(merchant, now=now)


def begin_for_export(merchant: Merchant, system_ids: Collection[str], *, now: datetime) -> None:
    """Lets the products of an export wait for the next list. They need not have changed, so any list will do."""
    waits = [
        ListWait(merchant=merchant, system_id=system_id, began_at=now - CACHE_TIME) for system_id in sorted(system_ids)
    ]
    ListWait.objects.bulk_create(waits, ignore_conflicts=True)
    _lock(select(merchant, system_ids).filter(is_for_sale=True)).update(is_unanswered=True)


def list_asked(merchant: Merchant, *, limit: int) -> list[ListWait]:
    """Returns the waits for the next request. Wines with alerts come first, and waits that have an answer last."""
    asked = ListWait.objects.filter(merchant=merchant, asked_at__isnull=False)
    watched = _list_watched(merchant) if asked.count() > 1 else []  # most webhooks come alone, and alerts are many
    is_first_try = Q(asked_at__lte=F("began_at"))  # see `ask_last`
    ranked = asked.alias(goes_first=Q(system_id__any_of=watched) & is_first_try)
    return list(ranked.order_by("-is_unanswered", "-goes_first", "asked_at", "system_id")[:limit])


def _list_watched(merchant: Merchant) -> list[str]:
    """Returns the IDs of the unanswered products and pages whose wines have an alert."""
    listings = state.select_unanswered(merchant).filter(wine__in=callbacks.wines_with_alerts())
    ids = listings.values_list("source_id", "system_id")
    return [state.page_of(source_id) or system_id for source_id, system_id in ids]


def may_be_cached(wait: ListWait, read_at: datetime) -> bool:
    return read_at < wait.began_at + CACHE_TIME


def is_held_back(wait: ListWait, read_at: datetime) -> bool:
    """Returns whether the webhook's “not for sale” still counts for more than the shop's answer."""
    return not wait.is_for_sale and may_be_cached(wait, read_at)


def save_answer(wait: ListWait, answer: FreshAnswer, *, read_at: datetime, is_unanswered: bool = False) -> None:
    """Notes what the shop has shown, unless another webhook has come since we asked."""
    if is_held_back(wait, read_at):
        answer, is_unanswered = NOT_ON_SALE, False
    _lock(_select_unless_renewed(wait)).update(answer=answer.as_json(), is_unanswered=is_unanswered)


def end_request(wait: ListWait, *, read_at: datetime) -> None:
    _lock(_select_unless_renewed(wait)).update(asked_at=None, checked_at=read_at)


def ask_last(wait: ListWait, *, now: datetime) -> None:
    """Keeps a page that fails from holding up the others."""
    _lock(_select_unless_renewed(wait)).update(asked_at=now)


def drop_stale_rows(file: CatalogueFile, rows: Sequence[ListedPrice]) -> list[ListedPrice]:
    """Returns a file's rows without those that may be older than a webhook."""
    if file.is_sent:
        return list(rows)
    names = {row.source_id: row.system_id or state.page_of(row.source_id) for row in rows}
    waits = load(file.merchant, names.values())
    return [row for row in rows if _counts(file, waits.get(names[row.source_id]), row)]


def drop_awaited(file: CatalogueFile, missing: Sequence[str]) -> list[str]:
    """Returns the source IDs that a shop's list lacks, without those whose absence may be older than a webhook."""
    listings = state.locking_rows().filter(merchant=file.merchant_id, source_id__any_of=missing)
    system_ids = {listing.source_id: listing.system_id for listing in listings}
    waits = load(file.merchant, system_ids.values())
    return [source_id for source_id in missing if _counts(file, waits.get(system_ids.get(source_id, "")), None)]


def _counts(file: CatalogueFile, wait: ListWait | None, row: ListedPrice | None) -> bool:
    """Returns whether we believe a list's row, or that it has none."""
    if wait is None or _outlasts(file, wait):
        return True
    answer = FreshAnswer.of_wait(wait)
    return answer.agrees_with(price_on_sale(row), row.listed.title) if row else answer.agrees_with_absence


def _outlasts(file: CatalogueFile, wait: ListWait) -> bool:
    """Returns whether no cache can have kept the list since before the webhook."""
    if file.is_shop_list:
        return not may_be_cached(wait, file.as_of)
    # We write the list of a shop's pages ourselves, from the last reading of each.
    return wait.checked_at is not None and wait.checked_at <= file.as_of and not may_be_cached(wait, wait.checked_at)


def add_quantities(
    merchant: Merchant, rows: Sequence[ListedPrice], listings: Mapping[str, Listing]
) -> list[ListedPrice]:
    """Gives WooCommerce's rows the stock counts that only its webhooks tell. `listings` are by source ID."""
    waits = load(merchant, [row.system_id for row in rows if row.shown_price])
    counted = []
    for row in rows:
        listing, wait = listings.get(row.source_id), waits.get(row.system_id)
        if row.shown_price and listing and listing.quantity is not None:
            counted.append(replace(row, quantity=listing.quantity))
        else:
            counted.append(replace(row, quantity=wait.quantity) if wait else row)
    return counted


def note_listed(file: CatalogueFile, rows: Sequence[ListedPrice], listings: Mapping[str, Listing]) -> None:
    """Marks the rows that `drop_stale_rows` has let through as answers, unless their listings have newer data."""
    if file.is_shop_list:
        recorded = [row.system_id for row in rows if not is_late(row, listings.get(row.source_id))]
        waits = select(file.merchant, recorded).filter(began_at__lte=file.as_of, is_unanswered=True)
        _lock(waits).update(is_unanswered=False, asked_at=None)


def is_late(row: ListedPrice, listing: Listing | None) -> bool:
    return listing is not None and state.is_older(row, listing)


def finish_list(file: CatalogueFile, *, now: datetime) -> None:
    """Ends the waits that a whole list has outlasted. Asks for the products whose rows it could not settle."""
    waits = ListWait.objects.filter(merchant=file.merchant_id)
    outlasted = select(file.merchant, [wait.system_id for wait in waits if _outlasts(file, wait)])
    _lock(outlasted.filter(began_at__lte=file.as_of)).delete()

    if not early_readings.can_ask_for_products(file.merchant):
        return
    unconfirmed = Listing.objects.filter(merchant=file.merchant_id, price__isnull=False, price_digest=None)
    pages = unconfirmed.values(page=Left("source_id", state.PAGE_ID_LENGTH))
    is_unsettled = (Q(system_id__in=unconfirmed.values("system_id")) | Q(system_id__in=pages)) & Q(is_unanswered=False)
    is_back = early_readings.select_silent_shops().filter(merchant=file.merchant_id).exists()
    if is_back:
        is_unsettled |= Q(is_unanswered=True)
    _lock(waits.filter(is_unsettled, asked_at=None)).update(asked_at=now)
    if is_back:  # its next check may be minutes away
        product_requests.stop_asking(file.merchant)
    if waits.exclude(asked_at=None).exists():
        product_requests.ask(file.merchant, now=now)


def end_unfollowed() -> None:
    """Ends the waits of the shops that we no longer follow."""
    ListWait.objects.exclude(merchant__in=_select_shops_with_waits().values("merchant")).delete()


def select_due(now: datetime) -> QuerySet[ListWait]:
    """Selects the waits for which we have yet to ask: at once, after five minutes, and from CACHE_TIME on."""
    is_due = Q(checked_at=None) | Q(is_unanswered=True, began_at__lte=now - CACHE_TIME)
    for delay in (SECOND_REQUEST_AFTER, CACHE_TIME):
        is_due |= Q(began_at__lte=now - delay, checked_at__lt=F("began_at") + delay)
    shops = early_readings.select_shops_to_ask()
    needs_shop = Q(is_unanswered=True) | Q(merchant__in=shops.exclude(kind=Kind.SHOPIFY).values("merchant"))
    return ListWait.objects.filter(is_due, needs_shop, merchant__in=shops.values("merchant"))


def ask_again(merchant: Merchant, *, now: datetime) -> None:
    """Asks the shop for the products that are due. Of Shopify, we can only read the whole list."""
    due = select_due(now).filter(merchant=merchant)
    if early_readings.can_ask_for_products(merchant):
        _lock(due.filter(asked_at=None)).update(asked_at=now)
        product_requests.ask(merchant, now=now)
    else:
        _lock(due).update(checked_at=now)
        early_readings.ask_for_list(merchant, now=now)


def select(merchant: Merchant, system_ids: Iterable[str]) -> QuerySet[ListWait]:
    return ListWait.objects.filter(merchant=merchant, system_id__any_of=list(system_ids))


def load(merchant: Merchant, system_ids: Iterable[str]) -> dict[str, ListWait]:
    named = set(system_ids) - {""}
    return {wait.system_id: wait for wait in select(merchant, named)} if named else {}


def _select_unless_renewed(wait: ListWait) -> QuerySet[ListWait]:
    return ListWait.objects.filter(pk=wait.pk, began_at=wait.began_at)


def _lock(waits: QuerySet[ListWait]) -> QuerySet[ListWait]:
    """Locks one merchant's waits, and selects them. A webhook is renewing those that are locked already."""
    keys = list(waits.select_for_update(skip_locked=True).values_list("merchant_id", "system_id"))
    if not keys:
        return ListWait.objects.none()
    return ListWait.objects.filter(merchant=keys[0][0], system_id__any_of=[system_id for _, system_id in keys])


def _select_shops_with_waits() -> QuerySet[PriceSource]:
    return PriceSource.shops.followed().filter(kind__in=(Kind.WOOCOMMERCE, Kind.SHOPIFY, Kind.SITEMAP))
