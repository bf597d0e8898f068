"""Keeps the past prices of wines, and tells what follows from them.

- Writing: `price_history.py` appends each price, and `daily_store.py` keeps a row for each day (`daily_prices.py`).
  `repeats.py` leaves out a replayed price that the history has.
- Usual prices: `recent_prices.py` loads what `past_prices.py` needs. `price_drops.py` finds the wines below their usual
  price, and `reduction_store.py` stores them for lists.
- Pages: `chart.py` selects the prices that `chart_drawing.py` draws, and `target_prices.py` suggests a target.
- Repairs: `removing.py`, `moved_prices.py` and `rebuilding.py`.
"""
