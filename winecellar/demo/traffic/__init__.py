"""Simulates merchants that send prices to the feed, and counts what the feed responds. Imports no Django.

Prices change one by one at random times, and every few seconds a merchant refreshes its whole catalogue.
"""

from winecellar.demo.traffic.client import FeedClient
from winecellar.demo.traffic.counters import AcceptedBatch, AcceptedQuote, Totals, TrafficCounters
from winecellar.demo.traffic.generator import SECONDS_BETWEEN_NIGHTS, TrafficGenerator

__all__ = [
    "SECONDS_BETWEEN_NIGHTS",
    "AcceptedBatch",
    "AcceptedQuote",
    "FeedClient",
    "Totals",
    "TrafficCounters",
    "TrafficGenerator",
]
