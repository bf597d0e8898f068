"""Finds what alerts ask of an offer beyond their own rows: the owner's country, and their other wines."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping

from django.contrib.auth import get_user_model

from alerts.models import Alert
from jobs.lib.database import fetch_tuples
from pricing.countries import delivery_country
from pricing.models import Wine
from pricing.shopper import OfferConditions
from pricing.vintages import find_other_vintages

Vintages = dict[str, tuple[str, ...]]  # the IDs of a wine's other vintages, by its own
AlertWines = dict[int, tuple[str, ...]]  # the IDs of all wines of each alert with similar wines, its own first

# Looks up each owner by itself (OFFSET 0): a join might read everybody for each chunk of alerts.
COUNTRIES = """
SELECT alert.id, owner.country, owner.time_zone FROM alerts_alert alert CROSS JOIN LATERAL (
    SELECT country, time_zone FROM accounts_user WHERE id = alert.user_id OFFSET 0
) owner WHERE alert.id = ANY(%s::bigint[])
"""


def find_countries(alert_ids: Collection[int], offers: Iterable[OfferConditions]) -> dict[int, str]:
    """Returns the owners' countries by alert: 1 query, or none if no shop of these offers limits its deliveries."""
    if not alert_ids or not any(offer.delivers_to for offer in offers):
        return {}
    rows = fetch_tuples(COUNTRIES, [f"{{{','.join(map(str, alert_ids))}}}"])
    return {alert_id: delivery_country(chosen, zone) for alert_id, chosen, zone in rows}


def find_country(user_id: int, offers: Iterable[OfferConditions]) -> str:
    """Returns a person's country: 1 query, or "" without one if no shop of these offers limits its deliveries."""
    if not any(offer.delivers_to for offer in offers):
        return ""
    return delivery_country(*get_user_model().objects.values_list("country", "time_zone").get(pk=user_id))


def vintage_ids(vintages: Mapping[str, Iterable[Wine]]) -> Vintages:
    return {wine_id: tuple(wine.pk for wine in others) for wine_id, others in vintages.items()}


def vintages_of_alerts(alerts: Iterable[Alert]) -> dict[str, list[Wine]]:
    """Returns the other vintages for those alerts that are for any vintage, by wine: 2 queries, or none."""
    wine_ids = {alert.wine_id for alert in alerts if alert.wine_id and alert.any_vintage}
    if not wine_ids:
        return {}
    return find_other_vintages(list(Wine.objects.filter(pk__in=wine_ids)))


def find_similar_wines(alerts: Collection[Alert]) -> dict[int, list[Wine]]:
    """Returns the similar wines that count for alerts, with their vintages where these count: 2 queries, or none."""
    ticked_ids = {wine_id for alert in alerts for wine_id in alert.similar_wine_ids or ()}
    if not ticked_ids:
        return {}
    rows = Wine.objects.filter(pk__in=ticked_ids).select_related("merged_into")
    ticked = {wine.pk: wine.merged_into or wine for wine in rows}
    vintages = find_other_vintages(list(ticked.values()))
    similar = {}
    for alert in alerts:
        wines = [ticked[wine_id] for wine_id in alert.similar_wine_ids or () if wine_id in ticked]
        if alert.any_vintage:
            wines = [each for wine in wines for each in (wine, *vintages[wine.pk])]
        if wines:
            similar[alert.pk] = wines
    return similar


def wines_of_alerts(alerts: Collection[Alert]) -> AlertWines:
    """Returns all wines of those alerts that have similar wines: 4 queries, or none."""
    similar = find_similar_wines(alerts)
    vintages = vintages_of_alerts(alert for alert in alerts if alert.pk in similar)
    wines = {}
    for alert in alerts:
        if alert.wine_id and alert.pk in similar:
            others = [*(vintages[alert.wine_id] if alert.any_vintage else ()), *similar[alert.pk]]
            wines[alert.pk] = tuple(dict.fromkeys([alert.wine_id, *(wine.pk for wine in others)]))
    return wines
