"""Keeps the facts of bottles up to date: colour, origin, grapes, drinking window and search words.

They are a cache, so that pages can filter and sort large cellars in SQL. A trigger deletes a bottle's facts when its
texts or notes change, and whoever reads facts first calls `describe_cellars`. So code that changes a bottle need not
know of them. If facts come to depend on another column, add it to that trigger.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Sequence
from typing import Any

from django.db import transaction

from jobs.lib.database import execute, fetch_all, fetch_tuples
from jobs.messages import dumps
from pricing.models import WineAlias
from pricing.search.documents import KNOWLEDGE_TAG, VERSION_TAG, AliasFacts
from winecellar.cellars.matching.fact_rules import RULES, BottleTexts, WineTexts, read_facts, read_own_words
from winecellar.cellars.models import BottleFacts

BOTTLES_PER_TRANSACTION = 500
VERSION = f"{RULES}{VERSION_TAG}{KNOWLEDGE_TAG}"

FIND_UNDESCRIBED = """
SELECT id FROM cellars_bottle b WHERE cellar_id = ANY(%s) AND quantity > 0
  AND NOT EXISTS (SELECT FROM cellars_bottlefacts WHERE bottle_id = b.id AND version = %s)
"""
BOTTLE_TEXTS = ", ".join(f"b.{column}" for column in BottleTexts._fields)
WINE_TEXTS = ", ".join(f"coalesce(w.{column}, '') AS wine_{column}" for column in WineTexts._fields)
# A bottle without a wine is described by another vintage of it, if there is one.
# The lock keeps a change from slipping in between reading a bottle and storing its facts.
READ_TEXTS = f"""
WITH b AS (SELECT * FROM cellars_bottle WHERE id = ANY(%s) ORDER BY id FOR SHARE)
SELECT b.id, w.id AS wine_id, b.location, b.bin, b.store, b.note, {BOTTLE_TEXTS}, {WINE_TEXTS},
       ARRAY(SELECT note FROM cellars_consumption WHERE bottle_id = b.id) AS diary_notes
FROM b LEFT JOIN pricing_wine w ON w.id = coalesce(b.wine_id, (
    SELECT min(id) FROM pricing_wine WHERE family_id = b.family_id AND retired_at IS NULL
))
ORDER BY b.id
"""  # noqa: S608  (constants)
STORE = """
INSERT INTO cellars_bottlefacts SELECT * FROM jsonb_populate_recordset(NULL::cellars_bottlefacts, %s::jsonb)
ON CONFLICT (bottle_id) DO UPDATE SET
    version = excluded.version, colour = excluded.colour, country = excluded.country, region = excluded.region,
    main_region = excluded.main_region, grapes = excluded.grapes, drink_from = excluded.drink_from,
    drink_until = excluded.drink_until, is_suggested = excluded.is_suggested, sort_name = excluded.sort_name,
    words = excluded.words, own_words = excluded.own_words
"""


def describe_cellars(cellar_ids: Collection[int]) -> None:
    """Works out the facts that the bottles in these cellars lack: 1 query if there are none."""
    describe_bottles([bottle_id for (bottle_id,) in fetch_tuples(FIND_UNDESCRIBED, [list(cellar_ids), VERSION])])


def describe_bottles(bottle_ids: Collection[int]) -> None:
    """Works out the facts of these bottles again. Call it when the description of their wine has changed."""
    ids = sorted(bottle_ids)
    for start in range(0, len(ids), BOTTLES_PER_TRANSACTION):
        with transaction.atomic():
            rows = fetch_all(READ_TEXTS, [ids[start : start + BOTTLES_PER_TRANSACTION]])
            listings = _load_listings({row.wine_id for row in rows if row.wine_id})
            execute(STORE, [dumps([_make_facts(row, listings[row.wine_id]) for row in rows])])


def describe_if_missing(bottle_id: int) -> None:
    if not BottleFacts.objects.filter(pk=bottle_id, version=VERSION).exists():
        describe_bottles([bottle_id])


def _load_listings(wine_ids: Collection[str]) -> defaultdict[str, list[AliasFacts]]:
    listings = defaultdict(list)
    aliases = WineAlias.objects.filter(wine__in=wine_ids).order_by("-pk")
    for wine_id, *alias in aliases.values_list("wine_id", *AliasFacts._fields):
        listings[wine_id].append(AliasFacts(*alias))
    return listings


def _make_facts(row: Any, listings: Sequence[AliasFacts]) -> dict[str, Any]:
    """Returns the columns of BottleFacts for a row of READ_TEXTS."""
    bottle = BottleTexts(*(getattr(row, column) for column in BottleTexts._fields))
    wine = WineTexts(*(getattr(row, f"wine_{column}") for column in WineTexts._fields))
    return {
        "bottle_id": row.id,
        "version": VERSION,
        "own_words": read_own_words((row.location, row.bin, row.store, row.note, *row.diary_notes)),
        **read_facts(bottle, wine, tuple(listings))._asdict(),
    }
