"""Filters and sorts the lists “In stock” and “Notes”. They read facts, so call `describe_cellars` first."""
