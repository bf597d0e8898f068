"""Finds the countries of alerts' owners. Only the shops that deliver there count."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from django.contrib.auth import get_user_model

from jobs.lib.database import fetch_tuples
from pricing.countries import delivery_country
from pricing.shopper import OfferConditions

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
