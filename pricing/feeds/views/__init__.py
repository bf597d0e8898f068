"""Serves the endpoints to which merchants and their shop systems send prices.

Guarantee: 202 is sent only after everything in the request is committed, and any bad request gets a 4xx that names what
is wrong, never a 500. Checked in this order:

transport → method → length → size → credentials → rate → media type → UTF-8 → JSON → schema → meaning → database
"""
