"""Filters and sorts the lists “In stock” and “Drunk”. They read facts, so call `describe_cellars` first."""
