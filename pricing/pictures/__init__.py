"""Fetches and stores merchants' pictures of bottles, and draws a bottle for wines without one.

Pages call `selectors.find_pictures()` once and pass the result to `{% bottle_picture %}` for each wine.
"""
