"""Converts what 0.15.0 and earlier releases have stored."""
