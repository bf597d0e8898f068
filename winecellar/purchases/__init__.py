"""Sells bottles as a saga: a series of steps, which are undone if a later one fails.

1. `views.py` takes an order, and `services.py` places it.
2. `state_machine.py` decides what follows each event. `transitions.py` saves that, and publishes the next commands.
3. The steps reserve bottles (`stock.py`), call the provider (`payments/`) and send emails (`emails.py`).
4. `scheduled_jobs.py` finds purchases that have waited too long, and `incident_checks.py` calls an operator.
"""
