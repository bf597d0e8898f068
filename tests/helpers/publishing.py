"""Publishes messages on a connection of the test's own, as a producer in another process does."""

from jobs.messages import dumps
from jobs.outbox import INSERT_MESSAGES


def insert_messages(connection, messages):
    """`connection` is anything with psycopg's `execute`."""
    rows = dumps([message.as_row() for message in messages])
    connection.execute(INSERT_MESSAGES, {"messages": rows, "unmigrated": "{}", "delay": 0, "priority": None})
