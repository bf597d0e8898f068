"""Creates a wine for a listing that is moved out of another one."""

import secrets
from datetime import datetime

from pricing.models import Listing, Wine


def add_wine_for(listing: Listing, *, now: datetime) -> Wine:
    """Adds a wine with the listing's name, vintage and size. Changes nothing else."""
    assert listing.wine is not None
    return Wine.objects.create(
        id=f"wn_{secrets.token_hex(6)}",
        name=(listing.name.title() or listing.title)[:200],
        producer=listing.producer,
        vintage=listing.vintage,
        vintage_unknown=listing.vintage is None and not listing.non_vintage,
        size_ml=listing.size_ml or listing.wine.size_ml,
        created_at=now,
    )
