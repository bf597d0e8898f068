"""Takes a price list through the steps of its import. Begin with `step` in `importer.py`."""
