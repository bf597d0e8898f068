"""Receives prices from merchants over HTTP. Begin with `views/prices.py`.

1. `authentication.py` checks the merchant's key or signature, which `credentials.py` has issued.
2. `formats.py` reads the body with `observations.py` or `cloudevents.py`, and `fields.py` checks each price.
3. `opening.py` begins the transaction: it keeps the body (`raw_requests.py`) and reserves its ID (`idempotency.py`).
4. `intake.py` records the prices, and builds the response.

`errors.py` lists the errors that a merchant can get.
"""
