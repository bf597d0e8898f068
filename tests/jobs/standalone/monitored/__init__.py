"""An app that tests/jobs/standalone/test_monitoring.py copies into a new project."""
