"""Serves the pages of alerts and notifications.

- Alerts: `alerts.py` for a wine, `searches.py` for a search, `pages.py` for a pasted page; `actions.py` changes them.
- What these pages read: `selectors.py`, `promises.py`, `near_names.py` and `sparklines.py`.
- Notifications: `inbox.py` and `atom_feed.py`. Links in emails lead to `shop_links.py` and `unsubscribe.py`.
- Settings: `settings.py`, `reader_settings.py` and `channels.py`.
"""
