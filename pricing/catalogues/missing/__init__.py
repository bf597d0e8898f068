"""Ends the listings whose rows a price list lacks, and brings them back if it was only a part."""
