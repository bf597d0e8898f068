"""Finds what alerts ask of an offer beyond their own rows: the owner's country, and the other vintages."""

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
    wine_ids = {alert.wine_id for alert in alerts if alert.any_vintage}
    if not wine_ids:
        return {}
    return find_other_vintages(list(Wine.objects.filter(pk__in=wine_ids)))
