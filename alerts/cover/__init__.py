"""Step 1, cover: says which wines an alert watches, and which of their offers count. Begin with wines.py."""
