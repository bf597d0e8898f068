"""Protects secrets, links and our own network. All apps but the queue use it."""
