"""Defines the numbers that several steps of alerts share. Pure."""

WINES_PER_ALERT = 10  # of one report, which only counts the alert's further wines
