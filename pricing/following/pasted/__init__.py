"""Follows one bottle on a shop's page, which a user has pasted. The alerts are in alerts/pasted/.

services.py adds a page and the bottle that the user confirms. checks.py reads the page every day,
pins.py finds the bottle on it again (without markup, shown_pins.py), and prices.py records its price. That price is
private until an operator trusts the host: hosts.py, public_addresses.py, publishing.py, pricing/visibility.py.
cleanup.py deletes what nobody follows any more.
"""
