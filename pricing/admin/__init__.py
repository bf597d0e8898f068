"""Registers the admin pages of wines, prices and merchants."""

from pricing.admin import catalogues, corrections, feeds, listings, offers, rates, wines

__all__ = ["catalogues", "corrections", "feeds", "listings", "offers", "rates", "wines"]
