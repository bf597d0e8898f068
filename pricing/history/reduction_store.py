"""Stores which wines are reduced, for the search, the home page and the weekly email: the job `price-drops`.

Checks a wine when one of its offers has changed, and once a day, since its usual price also moves with time.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta
from decimal import ROUND_HALF_UP, Decimal

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.history.price_drops import HISTORIES_AT_ONCE, OUTDATED_AFTER, find_drops, name_offers
from pricing.models import Reduction
from pricing.money.conversion import original_of
from pricing.offers.selectors import WineOffers, load_offers
from pricing.shopper import Shopper

WINES_IN_A_RUN = 10_000  # the others wait for the next run
TIME_FOR_CHUNK = timedelta(minutes=1)  # with less time left, a run ends early: long histories are slow
ELSEWHERE = "ZZ"  # a country that no shop names
# Changed wines come first, and among them those that have waited longest.
DUE_WINES = """
SELECT wine_id
FROM (
    SELECT wine_id, max(updated_at) AS changed_at FROM pricing_anyoffer
    GROUP BY wine_id HAVING bool_or(withdrawn_at IS NULL)
) in_stock
JOIN pricing_wine wine ON wine.id = wine_id AND wine.retired_at IS NULL
LEFT JOIN (SELECT wine_id, checked_at FROM pricing_reduction WHERE is_general) stored USING (wine_id)
WHERE checked_at IS NULL OR checked_at < greatest(changed_at, %(yesterday)s)
ORDER BY (checked_at >= changed_at) IS TRUE, checked_at NULLS LAST, changed_at DESC LIMIT %(limit)s
"""


def refresh(run: Run) -> None:
    """Checks the wines that are due, in a transaction for each chunk. A scheduled job."""
    now = database.now()
    with run.fenced():
        Reduction.objects.filter(checked_at__lt=now - OUTDATED_AFTER).delete()
        values = {"yesterday": now - timedelta(days=1), "limit": WINES_IN_A_RUN}
        due = [wine_id for (wine_id,) in database.fetch_tuples(DUE_WINES, values)]
    for start in range(0, len(due), HISTORIES_AT_ONCE):
        chunk = due[start : start + HISTORIES_AT_ONCE]
        with run.fenced():
            check_wines(chunk, now=database.now())
        run.progress(start + len(chunk), len(due))
        if run.remaining() < TIME_FOR_CHUNK:
            return


def check_wines(wine_ids: Sequence[str], *, now: datetime) -> None:
    """Replaces the rows of these wines, inside the caller's transaction."""
    offers = load_offers(wine_ids)
    rows: dict[tuple[str, str], Reduction] = {}
    for wine_id in wine_ids:
        counted = name_offers(offers, Shopper(), wine_id)
        rows[wine_id, counted] = Reduction(wine_id=wine_id, offers=counted, is_general=True, checked_at=now)
    shoppers = {wine_id: _list_shoppers(offers, wine_id) for wine_id in wine_ids}
    for shopper, drop in find_drops(shoppers, offers, now=now):
        counted = name_offers(offers, shopper, drop.wine_id)
        for_some = Reduction(wine_id=drop.wine_id, offers=counted, is_general=False, checked_at=now)
        row = rows.setdefault((drop.wine_id, counted), for_some)
        row.percent = drop.percent.quantize(Decimal("0.1"), ROUND_HALF_UP)
        row.usual_price, row.usual_currency = original_of(drop.usual, shopper.currency)
        row.fell_at = drop.fell_at
    forget_wines(wine_ids)
    Reduction.objects.bulk_create(rows.values())


def forget_wines(wine_ids: Sequence[str]) -> None:
    """Makes wines due, for when their history is corrected. Until their check, lists show them as not reduced."""
    Reduction.objects.filter(wine__in=wine_ids).delete()


def _list_shoppers(offers: WineOffers, wine_id: str) -> list[Shopper]:
    """Returns a shopper for each set of offers that can count for a reader, with the currency of its best one."""
    named_countries = {country for offer in offers.of(wine_id) for country in offer.delivers_to}
    by_offers: dict[str, Shopper] = {}
    for country in ("", ELSEWHERE, *named_countries):
        for includes_untaxed in (False, True):
            shopper = Shopper(country=country, includes_untaxed=includes_untaxed)
            by_offers.setdefault(name_offers(offers, shopper, wine_id), shopper)
    best_offers = {shopper: offers.best(shopper, wine_id) for shopper in by_offers.values()}
    return [shopper._replace(currency=best.stated.currency) for shopper, best in best_offers.items() if best]
