"""Sends emails through a mail server or a provider's API. Begin with `transport.py`.

1. `assembly.py` builds the email, with an ID from `message_ids.py`.
2. `pool.py` lends a connection (`kept_connections.py`), of as many as the server allows (`connection_limit.py`).
3. `backends.py` sends the email within a deadline.
4. `provider_errors.py` and `smtp_replies.py` turn a refusal into the error that decides about a retry.
"""
