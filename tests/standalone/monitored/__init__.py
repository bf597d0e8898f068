"""An app that tests/standalone/test_monitoring.py copies into a new project."""
