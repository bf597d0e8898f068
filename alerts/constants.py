"""Defines the values that several steps of alerts share. Pure."""

WINES_PER_ALERT = 10  # of one report, which only counts the alert's further wines
# The `unsent_reason` of a notification that its summary only counts.
ONLY_COUNTED = "Your summary has too many wines to name this one."
