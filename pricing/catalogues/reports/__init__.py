"""Says what became of the rows of a price list."""
