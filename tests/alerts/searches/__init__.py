"""Tests of alerts for searches, and of the wines that alerts find."""
