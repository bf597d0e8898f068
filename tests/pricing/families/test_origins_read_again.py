"""A wine loses the origin that an earlier matcher took from its producer's name, and keeps any other."""

import pytest

from jobs.testing import run_job
from pricing.models import Wine
from tests.helpers.families.shops import sell, subjects
from tests.helpers.searches.shops import watch

pytestmark = [pytest.mark.slow, pytest.mark.django_db]
SICILY = ("Italy", "Sicily")


@pytest.mark.parametrize(
    ("line", "stored", "expected"),
    [
        ("Vega Sicilia Valbuena 2017 | Vega Sicilia", SICILY, ("", "")),
        ("Valbuena 2017 | Vega Sicilia | Red, Spain", SICILY, ("Spain", "")),
        ("Vega Sicilia Valbuena 2017 | Vega Sicilia", ("Spain", "Ribera del Duero"), ("Spain", "Ribera del Duero")),
        ("Hollin Rosso 2017 | Hollin di Sicilia | Red, Sicily", SICILY, SICILY),
        ("Hollin Sicilia Rosso 2017 | Hollin", SICILY, SICILY),
    ],
)
def test_the_upgrade_removes_only_an_origin_from_a_producers_name_and_emails_nobody(line, stored, expected):
    sell("a", {line: 150})
    Wine.objects.update(country=stored[0], region=stored[1], matched_version=0, keys_version=1)
    watch("sicilia", 200, currency="USD")
    watch("ribera del duero", currency="USD")
    subjects()

    run_job("match-listings")
    assert Wine.objects.values_list("country", "region").get() == expected
    assert subjects() == []
