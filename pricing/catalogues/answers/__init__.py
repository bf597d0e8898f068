"""Asks operators about a price list, keeps their answers, and takes back what a wrong one has published."""
