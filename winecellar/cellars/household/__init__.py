"""Lets a household share a cellar.

A member keeps their own cellar, which nobody sees while they use the shared one. It has their choice for the weekly
email, and they return to it when they leave.

The *manager* invites and removes members: the owner, or in a cellar without one the member who joined first. Each
change of a household locks its cellar first.
"""
