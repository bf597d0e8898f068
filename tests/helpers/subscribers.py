"""Finds the subscriptions of a type of message, so that no test has to list them."""

from jobs.subscriptions import load_routes


def find_subscribers(message_type: str) -> set[str]:
    return {name for name, route in load_routes().items() if message_type in route.subscribed_types}
