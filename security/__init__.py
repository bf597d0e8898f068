"""Protects secrets, links, forms and our own network. All apps but the queue use it."""
