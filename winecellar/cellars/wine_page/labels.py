"""Holds the texts of a wine's page that are not in templates."""

# Where the value of a bottle is from if shops price only another size. `price` is such as “lowest shop price”.
SCALED = "adjusted from {size}, {price}"
SCALED_SENTENCE = "We adjusted this from the price of {size} ({price})."
