"""Reads the steps of a best price as a person reads its chart."""

from collections.abc import Sequence
from datetime import datetime
from decimal import Decimal

from pricing.offers.price_steps import PriceStep


def price_at(steps: Sequence[PriceStep], when: datetime) -> Decimal | None:
    """Returns the best price at that time, or None if there was no offer."""
    begun = [step for step in steps if step.at <= when]
    if not begun or (begun[-1].until is not None and begun[-1].until <= when):
        return None
    return begun[-1].price
