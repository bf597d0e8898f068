"""Tests the public names of pricing.models."""

from pricing import models


def test_every_exported_name_exists() -> None:
    assert [name for name in models.__all__ if not hasattr(models, name)] == []
