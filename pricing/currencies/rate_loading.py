"""Saves published exchange rates. Loading the same rates twice changes nothing."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import islice
from typing import NamedTuple

from django.db import transaction

from jobs.lib.database import fetch_tuples
from jobs.messages import dumps
from pricing.money.rates import PublishedRate

ROWS_AT_ONCE = 20_000
UPSERT_RATES = """
INSERT INTO pricing_exchangerate AS stored (day, currency, per_eur, source)
SELECT day, currency, per_eur, %(source)s
FROM jsonb_to_recordset(%(rates)s::jsonb) AS new (day date, currency text, per_eur numeric)
ON CONFLICT (currency, day) DO UPDATE SET per_eur = excluded.per_eur, source = excluded.source
    WHERE stored.per_eur <> excluded.per_eur
RETURNING xmax = 0
"""


class LoadedRates(NamedTuple):
    """How many rates were new, corrected, or known already."""

    added: int
    corrected: int
    known: int


def save_rates(published: Iterable[PublishedRate], *, source: str) -> LoadedRates:
    """Stores published rates, all or none."""
    total, is_new = 0, []
    rates = iter(published)
    with transaction.atomic():
        while chunk := list(islice(rates, ROWS_AT_ONCE)):
            rows = fetch_tuples(UPSERT_RATES, {"rates": dumps(chunk), "source": source})
            is_new += [added for (added,) in rows]
            total += len(chunk)
    return LoadedRates(added=sum(is_new), corrected=len(is_new) - sum(is_new), known=total - len(is_new))
