"""Defines the fields that several models of alerts share."""

from __future__ import annotations

from typing import Any

from django.db import models

from pricing.models.fields import NATIVE_DIGITS, PRICE_DECIMALS

OFFER_FACTS = "The terms of the offer, and the merchant's own amount if the price is converted."


def money(**options: Any) -> models.DecimalField[Any, Any]:
    """Returns a field for an amount in an alert's currency."""
    return models.DecimalField(max_digits=NATIVE_DIGITS, decimal_places=PRICE_DECIMALS, **options)
