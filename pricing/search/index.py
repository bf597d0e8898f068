"""Maintains the search index: a document for each wine, with its texts and its best offer.

A document always has the current values of the wine and its offers, whichever message caused the update, so repeated
and late messages do no harm. Updates and rebuilds lock the table before they read. Both announce the documents whose
words have changed, see announcements.py.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence

from django.db import transaction

from jobs.lib.database import by_index, execute, fetch_tuples, pipelined, run
from jobs.messages import Message, dumps
from jobs.scheduler.job import Run
from pricing.events import WINE_DESCRIBED
from pricing.models import IN_CATALOGUE, Listing, Wine, WineAlias, WineDocument
from pricing.offers.dollar_prices import DOLLARS_TODAY, dollar_values
from pricing.offers.store import WITH_SHOPS
from pricing.search import documents, ranks, spelling
from pricing.search.announcements import ChangedDocument, announce
from pricing.search.documents import STYLE_MARK, AliasFacts, WineFacts
from pricing.search.keywords import TAG_MARK
from pricing.search.versions import KNOWLEDGE_TAG, VERSION_TAG

WINES_PER_TRANSACTION = 1_000

LOCK_FOR_UPDATE = "LOCK TABLE pricing_winedocument IN ROW EXCLUSIVE MODE"
LOCK_FOR_REBUILD = "LOCK TABLE pricing_winedocument IN SHARE ROW EXCLUSIVE MODE"
# With stale statistics and without OFFSET, the planner could read all offers of a shop for each wine.
OFFERS_OF_WINE = "(SELECT * FROM pricing_anyoffer WHERE wine_id = given.wine_id OFFSET 0)"
# The number of a wine's offers, and its best price at the latest rates. Prices that count come first.
OFFERS_WHERE = f"""LATERAL (
    SELECT count(*) AS offers, coalesce(min(usd) FILTER (WHERE {{counts}}), min(usd)) AS best_usd,
           coalesce(NOT bool_or({{counts}}), false) AS is_only_untaxed
    FROM {WITH_SHOPS.format(offers=OFFERS_OF_WINE)} offer, LATERAL (SELECT {DOLLARS_TODAY} AS usd) price
    WHERE withdrawn_at IS NULL AND {{condition}}
) current"""  # noqa: S608  (constants)
CURRENT_OFFERS = OFFERS_WHERE.format(condition="true", counts="NOT is_untaxed")
# Returns a ChangedDocument for each wine whose words have changed. The subquery sees the table before the statement.
UPSERT_DOCUMENTS = f"""
WITH written AS (
INSERT INTO pricing_winedocument (wine_id, words, place, vintage, size_ml, colour, family_id, offers, best_usd,
                                  is_only_untaxed, price_band, rank)
SELECT wine_id, words::tsvector, place, vintage, size_ml, colour, family_id, offers, best_usd, is_only_untaxed,
       pricing_price_band(best_usd), {ranks.FIRST_RANK}
FROM jsonb_to_recordset(%(documents)s::jsonb) AS given (
    wine_id text, words text, place text, vintage smallint, size_ml integer, colour text, family_id uuid, shops integer
), {CURRENT_OFFERS}
ON CONFLICT (wine_id) DO UPDATE SET words = excluded.words, place = excluded.place, vintage = excluded.vintage,
    size_ml = excluded.size_ml, colour = excluded.colour, family_id = excluded.family_id, offers = excluded.offers,
    best_usd = excluded.best_usd, is_only_untaxed = excluded.is_only_untaxed, price_band = excluded.price_band,
    rank = excluded.rank
RETURNING wine_id, words
)
SELECT wine_id, old.words IS NULL, EXISTS (
    SELECT FROM unnest(tsvector_to_array(ts_delete(written.words, tsvector_to_array(old.words)))) added
    WHERE added ~ '^{TAG_MARK * 2}[0-9a-f]'  -- see keywords.title_tag
)
FROM written
LEFT JOIN LATERAL (SELECT words FROM pricing_winedocument WHERE wine_id = written.wine_id LIMIT 1) old ON true
WHERE written.words IS DISTINCT FROM old.words ORDER BY wine_id
"""  # noqa: S608
FIND_NEW_WORDS = """
SELECT given FROM unnest(%s::text[]) AS given WHERE (SELECT true FROM pricing_searchword WHERE word = given) IS NULL
"""
# Sorted, so that concurrent handlers do not deadlock.
INSERT_WORDS = """
INSERT INTO pricing_searchword (word, parts)
SELECT word, parts FROM jsonb_to_recordset(%s::jsonb) AS w (word text, parts text[]) ORDER BY word
ON CONFLICT (word) DO NOTHING
"""
# Returns the wines whose document has today's knowledge, each with whether its number of offers has changed.
UPDATE_OFFERS = f"""
WITH current AS (
    SELECT wine_id AS id, offers, best_usd, is_only_untaxed
    FROM unnest(%(wines)s::text[]) AS given (wine_id), {CURRENT_OFFERS}
),
updated AS (
    UPDATE pricing_winedocument d
    SET offers = current.offers, best_usd = current.best_usd, is_only_untaxed = current.is_only_untaxed
    FROM current WHERE d.wine_id = current.id
      AND (d.offers, d.best_usd, d.is_only_untaxed)
          IS DISTINCT FROM (current.offers, current.best_usd, current.is_only_untaxed)
)
SELECT wine_id, d.offers <> current.offers FROM current JOIN pricing_winedocument d ON d.wine_id = current.id
WHERE d.words @@ quote_literal('{KNOWLEDGE_TAG}')::tsquery
"""  # noqa: S608
FIND_CONVERTED = """
SELECT DISTINCT wine_id FROM pricing_anyoffer offer WHERE native_currency <> '' AND withdrawn_at IS NULL ORDER BY 1
"""
FIND_OUTDATED = """
SELECT wine_id FROM pricing_winedocument WHERE NOT words @@ (quote_literal(%s)::tsquery && quote_literal(%s)::tsquery)
ORDER BY 1
"""
DELETE_UNUSED_WORDS = """
DELETE FROM pricing_searchword w
WHERE NOT EXISTS (SELECT FROM pricing_winedocument d WHERE d.words @@ quote_literal(w.word)::tsquery)
"""


def index(messages: Sequence[Message]) -> None:
    """Updates the documents of the wines that are the messages' keys. New wines get a document."""
    wine_ids = {message.key for message in messages}
    described = {message.key for message in messages if message.type == WINE_DESCRIBED}
    dollars = dollar_values()
    with pipelined(), by_index():
        run(LOCK_FOR_UPDATE, [])
        existing = run(UPDATE_OFFERS, {"wines": sorted(wine_ids - described), "dollars": dollars})
    has_other_shops: dict[str, bool] = dict(existing.fetchall())
    to_index = wine_ids - has_other_shops.keys()
    _index_documents(to_index, messages)
    ranks.update([*to_index, *(wine_id for wine_id, is_changed in has_other_shops.items() if is_changed)])


def has_colour_sql(wanted: str, *, table: str = "") -> str:
    """Returns the condition of the colour filter. `wanted` is an SQL expression, and `table` the documents' alias."""
    prefix = f"{table}." if table else ""
    return f"({prefix}colour = {wanted} OR {prefix}words @@ quote_literal('{STYLE_MARK}' || {wanted})::tsquery)"


def rebuild(wine_ids: Iterable[str] | None = None, *, progress: Callable[[int, int], None] | None = None) -> int:
    """Rebuilds the documents of these wines, or of all. Returns their number.

    `progress` receives the number of wines done, and of all.
    """
    selected = wine_ids if wine_ids is not None else Wine.objects.values_list("pk", flat=True)
    wines, count = sorted(selected), 0
    for start in range(0, len(wines), WINES_PER_TRANSACTION):
        batch = wines[start : start + WINES_PER_TRANSACTION]
        with transaction.atomic():
            execute(LOCK_FOR_REBUILD)
            count += _index_documents(batch)
            ranks.update(batch)
        if progress:
            progress(start + len(batch), len(wines))
    if wine_ids is None:
        with transaction.atomic():
            execute(LOCK_FOR_REBUILD)
            execute(DELETE_UNUSED_WORDS)
    return count


def rebuild_outdated(job: Run) -> None:
    """Rebuilds the documents of another version."""
    wine_ids = [wine_id for (wine_id,) in fetch_tuples(FIND_OUTDATED, [VERSION_TAG, KNOWLEDGE_TAG])]
    for start in range(0, len(wine_ids), WINES_PER_TRANSACTION):
        batch = wine_ids[start : start + WINES_PER_TRANSACTION]
        with job.fenced():
            execute(LOCK_FOR_REBUILD)
            _index_documents(batch)
            ranks.update(batch)
        job.progress(start + len(batch), len(wine_ids))


def update_outdated(job: Run) -> None:
    """Rebuilds documents of another version, converts prices by the latest rates, and mends ranks. A job."""
    rebuild_outdated(job)
    wine_ids, dollars = [wine_id for (wine_id,) in fetch_tuples(FIND_CONVERTED)], dollar_values()
    for start in range(0, len(wine_ids), WINES_PER_TRANSACTION):
        with job.fenced():
            execute(LOCK_FOR_REBUILD)
            execute(UPDATE_OFFERS, {"wines": wine_ids[start : start + WINES_PER_TRANSACTION], "dollars": dollars})
    wine_ids = ranks.find_uneven()
    for start in range(0, len(wine_ids), WINES_PER_TRANSACTION):
        with job.fenced():
            execute(LOCK_FOR_REBUILD)
            ranks.update(wine_ids[start : start + WINES_PER_TRANSACTION])


def _index_documents(wine_ids: Iterable[str], causes: Sequence[Message] = ()) -> int:
    """Writes the documents of these wines and deletes those of retired ones. Returns the number of documents."""
    selected = set(wine_ids)
    if not selected:
        return 0
    rows = Wine.objects.filter(IN_CATALOGUE, pk__any_of=selected).order_by("pk").values_list(*WineFacts._fields)
    wines = [WineFacts(*row) for row in rows]
    aliases = defaultdict(list)
    of_wines = WineAlias.objects.filter(wine__in=selected).order_by("-pk")
    for wine_id, *alias in of_wines.values_list("wine_id", *AliasFacts._fields):
        aliases[wine_id].append(AliasFacts(*alias))
    tags = _load_tags(selected)
    shops = ranks.count_shops(selected)
    built, words = [], set[str]()
    for wine in wines:
        document = documents.build(wine, aliases[wine.id], tags[wine.id])
        built.append(
            {
                "wine_id": wine.id,
                "words": document.vector,
                "place": documents.sort_key(wine),
                "vintage": wine.vintage,
                "size_ml": wine.size_ml,
                "colour": document.colour,
                "family_id": wine.family_id and str(wine.family_id),
                "shops": shops.get(wine.family_id),
            }
        )
        words |= document.words
    changed = fetch_tuples(UPSERT_DOCUMENTS, {"documents": dumps(built), "dollars": dollar_values()})
    announce(list(map(ChangedDocument._make, changed)), causes)
    new_words = fetch_tuples(FIND_NEW_WORDS, [list(filter(spelling.is_correctable, words))])
    if new_words:
        execute(INSERT_WORDS, [dumps([{"word": word, "parts": spelling.parts(word)} for (word,) in new_words])])
    WineDocument.objects.filter(pk__in=selected - {wine.id for wine in wines}).delete()
    return len(wines)


def _load_tags(wine_ids: set[str]) -> dict[str, list[str]]:
    """Returns the categories and tags that the wines have at their shops now: 1 query."""
    listings = Listing.objects.filter(wine__in=wine_ids).exclude(category="", tags="").order_by("-pk")
    tags: dict[str, list[str]] = defaultdict(list)
    for wine_id, *texts in listings.values_list("wine_id", "category", "tags"):
        tags[wine_id] += texts
    return tags
