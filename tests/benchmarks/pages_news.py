"""Gives the page benchmark its week: a share of the wines is reduced, and as many others are new.

News comes in bulk, as from price lists: there are five discounts, and each shop's wines arrive once a day.
"""

from __future__ import annotations

USUAL_PERCENT = 5
# A wine's lot, from 0 to 99, has nothing to do with its name, its shops or its owners.
LOT = "mod(abs(hashtext(wine_id)::bigint), 100)"
NUMBER = "substr(wine_id, 4)::int"
STATEMENTS = (
    f"UPDATE pricing_anyoffer SET occurred_at = now() - mod({NUMBER}, 6) * interval '1 day'",
    "DELETE FROM pricing_pricehistory WHERE event_id = 'recent'",
    # Each price is a few cents above or below the one before it.
    f"""
    INSERT INTO pricing_pricehistory (wine_id, merchant_id, price_usd, observed_at, event_id, late)
    SELECT wine_id, merchant_id,
           price_usd / CASE WHEN {LOT} < %(percent)s THEN 0.9 - 0.05 * mod({NUMBER} / 7, 5) ELSE 1 END
           + mod(step, 7) / 100.0,
           occurred_at - step * interval '90 days' / %(prices)s, 'recent', false
    FROM generate_series(%(prices)s::int, 1, -1) step, pricing_anyoffer
    """,
    "DELETE FROM pricing_arrival",
    f"""
    INSERT INTO pricing_arrival (wine_id, merchant_id, terms, arrived_at)
    SELECT wine_id, merchant_id, terms,
           occurred_at - substr(merchant_id, 5)::int * interval '1 hour'
           - CASE WHEN {LOT} >= 100 - %(percent)s THEN 0 ELSE 30 END * interval '1 day'
    FROM pricing_anyoffer
    """,
)


def replace_news(percent: int, *, prices: int) -> str:
    """Makes this percentage of the wines in stock reduced, and as many new: 50 at most. Returns how many they are.

    Each offer gets so many `prices` in the 90 days before its current one.
    """
    from django.db import connection
    from django.utils import timezone

    from pricing.history import reduction_store
    from pricing.models import Arrival, Reduction, Wine
    from pricing.times import WEEK

    with connection.cursor() as cursor:
        for statement in STATEMENTS:
            cursor.execute(statement, {"percent": percent, "prices": prices})
        cursor.execute("VACUUM ANALYZE pricing_pricehistory, pricing_anyoffer, pricing_arrival")
        wine_ids = list(Wine.objects.values_list("pk", flat=True))
        for start in range(0, len(wine_ids), 2_000):
            reduction_store.check_wines(wine_ids[start : start + 2_000], now=timezone.now())
        cursor.execute("VACUUM ANALYZE pricing_reduction")
    reduced = Reduction.objects.filter(is_general=True, percent__isnull=False).count()
    new = Arrival.objects.filter(arrived_at__gt=timezone.now() - WEEK).values("wine").distinct().count()
    return f"{reduced:,} reduced and {new:,} new wines"
