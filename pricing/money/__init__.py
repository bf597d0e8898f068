"""Reads, writes and converts amounts of money. Pure: the stored exchange rates are in currencies/."""

from decimal import Decimal

CENT = Decimal("0.01")
