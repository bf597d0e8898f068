"""Defines the error with which a correction is refused."""


class CorrectionError(Exception):
    """Nothing was changed. The message tells the operator why."""
