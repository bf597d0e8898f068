"""Acts when a merchant's prices no longer arrive: missing_prices.py raises an alarm, and lapses.py ends the offers.

unread_shops.py finds, for the same alarm, the merchants whose prices arrive but mostly cannot be read.
stated_ends.py ends the offers whose sale or expiry date has passed.
"""
