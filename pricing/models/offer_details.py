"""Lists what merchants say about an offer besides its price. Offers, held prices and listings all have these fields.

No decision depends on them, so the code between the formats and the pages carries them as a mapping by name.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from django.core.exceptions import ValidationError
from django.db import models

from pricing.constants import read_link
from pricing.models.fields import link_field
from pricing.price_rules import known_details


class OfferDetails(models.Model):
    """Each field is NULL or "" by default, which means “unknown”. The name of a link ends with `url`."""

    url = link_field("The product's page at the merchant.")
    image_url = link_field("The merchant's picture of the bottle.")

    class Meta:
        abstract = True

    @property
    def offer_details(self) -> dict[str, Any]:
        """Returns the values that are known."""
        return known_details({name: getattr(self, name) for name in OFFER_DETAILS})


OFFER_DETAILS = {field.name: field for field in OfferDetails._meta.fields}
UNKNOWN_DETAILS = {name: None if field.null else field.db_default for name, field in OFFER_DETAILS.items()}


def usable_details(sent: Mapping[str, Any], *, website: str) -> dict[str, Any]:
    """Returns the values that their fields accept. An unusable one does not cost the merchant the price."""
    cleaned = {name: _clean(name, value, website) for name, value in known_details(sent).items()}
    return known_details(cleaned)


def _clean(name: str, value: Any, website: str) -> Any:
    field = OFFER_DETAILS[name]
    if name.endswith("url"):
        return read_link(value, website=website)
    try:
        return field.clean(value, None)
    except ValidationError:
        return None
