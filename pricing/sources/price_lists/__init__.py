"""Finds and downloads the price list that a shop publishes: a product feed, or the products of its shop system.

Requests are polite (pricing/fetching). A list is complete or an error: if one of its pages fails, or if it is cut off,
nothing of it is used.
"""

from pricing.sources.price_lists.discovery import find_price_list, read_price_list
from pricing.sources.price_lists.documents import NoPriceListError, PriceList, website_of

__all__ = ["NoPriceListError", "PriceList", "find_price_list", "read_price_list", "website_of"]
