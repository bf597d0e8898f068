"""Our code reads offers through AnyOffer. Its partitions exist for released programs, and each lacks some offers."""

import re

import pytest

from tests import ROOT

APPS = ("alerts", "pricing", "winecellar")
PARTITION = re.compile(
    r"""
      (?<![\w"/`])(?:Special)?Offer(?:\.\w|\() | import\ .*\b(?:Special)?Offer\b | ^\ +(?:Special)?Offer,$  # models
    | \bpricing_(?:special)?offer\b                                                                       # tables
    | \bspecial_offers\b | \boffers__(?!gte?\b|lte?\b) | \.offers\.(?:all|count|exclude|exists|filter|first)\b
    """,
    re.VERBOSE | re.MULTILINE,
)
ALLOWED = {
    "pricing/admin/offers.py",
    "pricing/management/commands/loaddata.py",  # the fixtures of all releases have the partitions
    "pricing/models/__init__.py",
    "pricing/models/offer_partitions.py",
    "winecellar/default_settings.py",  # Postgres counts dead rows by partition
    "winecellar/deployment/backups/archive.py",  # looks for a table that the backups of all releases have
}


@pytest.mark.slow
def test_only_the_admin_and_the_upkeep_of_tables_name_a_partition() -> None:
    files = [path for app in APPS for pattern in ("*.py", "*.html") for path in (ROOT / app).rglob(pattern)]
    naming = [path for path in files if "migrations" not in path.parts and PARTITION.search(path.read_text())]
    assert {str(path.relative_to(ROOT)) for path in naming} == ALLOWED, "Read offers through AnyOffer."


@pytest.mark.parametrize(
    "code",
    [
        "from pricing.models import Merchant, Offer",
        "from pricing.models import (\n    SpecialOffer,\n)",
        "models.Offer.objects.count()",
        "SELECT FROM pricing_offer",
        "wine.offers.filter(withdrawn_at=None)",
        "Merchant.objects.filter(offers__wine=wine)",
    ],
)
def test_each_way_to_a_partition_is_found(code: str) -> None:
    assert PARTITION.search(code)
