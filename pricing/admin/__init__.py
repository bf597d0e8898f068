"""Registers the admin pages of wines, prices and merchants."""

from pricing.admin import catalogues, feeds, listings, sources, wines

__all__ = ["catalogues", "feeds", "listings", "sources", "wines"]
