"""Holds the messages about a cellar's JSON link, and the errors that programs get from it."""

HAS_LINK = "You already have a JSON link. If you’ve lost it, click “Replace link”."
REVOKED = "The link was revoked."

UNKNOWN_LINK = "This link does not work. Create a new one under Settings."
TOO_MANY_REQUESTS = "Too many requests. Try again later."
INVALID_AFTER = "`after` must be the ID of a row of bottles. Use the address in `next`."
PREPARING = "We are preparing this cellar. Try again in a minute."
