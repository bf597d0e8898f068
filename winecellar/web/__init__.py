"""Handles what all requests share, and serves the pages that belong to no app.

1. `middleware.py` answers probes (`health.py`), and adds limits and security headers.
2. `cookies.py` names our cookies, and `reader.py` chooses the reader's time zone, format and currency.
3. `views.py` serves the home page, and `visitor_alerts.py` creates alerts for people without an account.
"""
