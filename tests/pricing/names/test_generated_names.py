"""Postgres normalizes the names of a wine as Python does."""

import pytest
from django.db import connection
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from pricing.names.details import ABBREVIATED, comparable

WORDS = [
    *ABBREVIATED,
    "Saint-Émilion",
    "L’Œuvre",
    "d'Or",
    "Weiß",
    "Łódź",
    "Ñandú",
    "№5",
    "½",
    "Ghemme",
    "Ø",
    "&",
    "Κτήμα",
    "Шато",
]
SIGNS = ["", " ", "-", "–", ", ", " & ", "'", "’", "_", ".", "/", "  "]


def in_sql(text):
    with connection.cursor() as cursor:
        cursor.execute("SELECT pricing_comparable(%s)", [text])
        return cursor.fetchone()[0]


@pytest.mark.slow
@pytest.mark.django_db
@settings(max_examples=300, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(
    st.lists(st.tuples(st.sampled_from(WORDS), st.sampled_from(SIGNS)), max_size=8),
    st.text("aÀéïŒßZ9 '’&-.", max_size=20),
)
def test_sql_and_python_normalize_names_alike(words, more):
    text = "".join(word + sign for word, sign in words) + more
    assert in_sql(text) == comparable(text)


@pytest.mark.django_db
@pytest.mark.parametrize("word", sorted(ABBREVIATED))
def test_sql_and_python_have_the_same_abbreviations(word):
    assert in_sql(f"{word} Montrose") == comparable(f"{word} Montrose")
