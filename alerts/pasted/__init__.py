"""Keeps the alerts for bottles that users follow on shops' pages. Their prices are in pricing/following/pasted/."""
