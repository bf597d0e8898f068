"""Turns the links that merchants give out into their price lists: files, shared files and pages that link them."""
