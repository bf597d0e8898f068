"""Acts when a merchant's prices no longer arrive: missing_prices.py raises an alarm, and lapses.py ends the offers."""
