"""Sends notifications to webhooks, chats and phones.

1. `services.py` adds a person's channel, from a pasted address (`chat_urls.py`) or by our bot (`telegram.py`).
2. `handler.py` prepares and sends each notification. `report_pushes.py` keeps the one push of a report up to date.
3. For chats and phones it uses `apprise_services.py`, with the text escaped by `plain_text.py`.
4. After a failure, `apprise_failures.py` finds the reason, and `retry.py` decides what follows.
"""
