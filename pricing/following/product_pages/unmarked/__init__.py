"""Step 6, unmarked: reads a pasted page without a price in its markup. Begin with `likely_prices.py`.

category_pages   refuses a page that lists many products
likely_prices    lists the amounts that may be the price
places           describes where each is, so that the next reading finds it again
"""
