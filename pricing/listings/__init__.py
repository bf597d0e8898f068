"""Turns what a merchant lists into offers of wines. A listing is one product of one merchant.

Each way in only sets the states of listings, and then calls `settle` in `settling.py`, which derives their offers.
Begin with `recording.py`, which takes a batch of prices through these steps:

1. `years.py` settles the vintage, and `state.py` updates the listing.
2. `identifying/` finds its wine, or adds it. A shop's product skips this step until it has been public.
3. `results.py` decides whether the price counts for that wine.
4. `settling.py` makes one offer of a wine's listings. `rivals.py` says which of them compete.

`ending.py` takes listings off sale without a new price. `services.py` has what operators and upgrades do with one.
"""
