"""Finds the searches that cover a wine, and the wines that a search covers. Both read the search index.

The index has no private wines. It publishes `wine.indexed` when a wine's words change, so a wine that it does not have
yet is compared later. For a wish, the statements find more than its wines, and wished_wines.py chooses among them.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import NamedTuple

from django.db import router
from django.db.models.expressions import RawSQL

from alerts.cover.wished_wines import keep_wished
from alerts.models import Alert, SearchKey
from alerts.saved_search import ANY_WORD, LONGEST_KEY, SHORTEST_KEY, SavedSearch
from alerts.wishes import Wish
from jobs.lib.database import by_index, fetch_tuples, pipelined, run
from pricing.constants import LARGEST_NATIVE_PRICE, PRICE_CURRENCY
from pricing.models import WineDocument
from pricing.offers.dollar_prices import DOLLARS_TODAY, dollar_values
from pricing.search.index import has_colour_sql
from pricing.search.keywords import NAME_MARK, TAG_MARK
from pricing.search.versions import VERSION_TAG

ROUNDING_MARGIN = 0.99  # the rules compare exactly, so a few alerts too many do no harm
# The alerts' currencies but dollars. Jumps from one to the next in the index, so that many alerts cost no more.
CURRENCIES = """
WITH RECURSIVE used AS (
    (SELECT currency FROM alerts_alert WHERE NOT (currency = 'USD') ORDER BY currency LIMIT 1)
    UNION ALL
    SELECT (SELECT currency FROM alerts_alert WHERE NOT (currency = 'USD') AND currency > used.currency
            ORDER BY currency LIMIT 1)
    FROM used WHERE used.currency IS NOT NULL
)
SELECT currency FROM used WHERE currency IS NOT NULL
"""
SEARCH_KEYS = """(
    SELECT alert_id, word, currency, highest_price, vintage, colour,
           coalesce(wish_query, query) AS query, wish_query IS NOT NULL AS is_wish
    FROM alerts_searchkey
)"""
# Whether the `search` covers the `document`.
COVERS = f"""
document.words @@ search.query AND (search.vintage IS NULL OR search.vintage = document.vintage)
AND (search.colour = '' OR {has_colour_sql("search.colour", table="document")})
"""
# What a document's searches can have as their key word: its tags, and the beginnings of its words.
KEY_WORDS = f"""
SELECT lexeme FROM unnest(tsvector_to_array(document.words)) lexeme WHERE starts_with(lexeme, '{TAG_MARK}')
UNION
SELECT left(lexeme, letters)
FROM unnest(tsvector_to_array(document.words)) lexeme, generate_series({SHORTEST_KEY}, {LONGEST_KEY}) letters
WHERE left(lexeme, 1) NOT IN ('{TAG_MARK}', '{NAME_MARK}')
UNION
SELECT '{ANY_WORD}'
"""  # noqa: S608  (constants)
# The alerts that have found these wines before, and those whose price the wines' lowest offers reach. The index of keys
# leads to the latter by word, currency and price, so that other searches are not read.
COVERING_PAIRS = f"""
WITH currency (code, dollars) AS MATERIALIZED (
    SELECT code, (%(dollars)s::jsonb ->> code)::numeric
    FROM (SELECT '{PRICE_CURRENCY}' UNION ALL ({CURRENCIES})) used (code)
)
SELECT search.alert_id, search.is_wish, document.wine_id FROM pricing_winedocument document
CROSS JOIN LATERAL (
    SELECT min({DOLLARS_TODAY}) AS usd FROM pricing_anyoffer WHERE wine_id = document.wine_id AND withdrawn_at IS NULL
) lowest
CROSS JOIN LATERAL ({KEY_WORDS}) possible (word)
CROSS JOIN LATERAL (SELECT word FROM alerts_searchkey WHERE word = possible.word LIMIT 1) used
CROSS JOIN currency
CROSS JOIN LATERAL (
    SELECT alert_id, is_wish FROM {SEARCH_KEYS} search
    WHERE search.word = used.word AND search.currency = currency.code
      AND search.highest_price >= least(lowest.usd / currency.dollars * {ROUNDING_MARGIN}, {LARGEST_NATIVE_PRICE})
      AND {COVERS} OFFSET 0
) search
WHERE document.wine_id = ANY(%(wines)s)
UNION
SELECT found.alert_id, search.is_wish, found.wine_id FROM alerts_alertmatch found
JOIN pricing_winedocument document ON document.wine_id = found.wine_id
CROSS JOIN LATERAL (
    SELECT is_wish FROM {SEARCH_KEYS} search WHERE alert_id = found.alert_id AND {COVERS} LIMIT 1
) search
WHERE found.wine_id = ANY(%(wines)s)
"""  # noqa: S608
COVERING = f"""
SELECT alert_id, (SELECT edit_count FROM alerts_alert WHERE id = alert_id), bool_or(is_wish), array_agg(wine_id)
FROM ({COVERING_PAIRS}) pair GROUP BY alert_id
"""  # noqa: S608
# The wines of each of some searches.
COVERED = f"""
SELECT ARRAY(
    SELECT wine_id FROM (
        SELECT wine_id, best_usd FROM pricing_winedocument document WHERE {COVERS} AND wine_id > %(after)s OFFSET 0
    ) covered ORDER BY {{order}} LIMIT search.most
)
FROM unnest(%(queries)s::tsquery[], %(vintages)s::integer[], %(colours)s::text[], %(limits)s::integer[])
    WITH ORDINALITY search (query, vintage, colour, most, place)
ORDER BY search.place
"""  # noqa: S608
BY_ID, BY_PRICE = "wine_id", "best_usd, wine_id"
OWN_COVERING = f"""
SELECT search.alert_id FROM alerts_alert own JOIN {SEARCH_KEYS} search ON search.alert_id = own.id
WHERE own.user_id = %s AND own.wine_id IS NULL
  AND EXISTS (SELECT FROM (SELECT * FROM pricing_winedocument WHERE wine_id = ANY(%s) OFFSET 0) document WHERE {COVERS})
"""  # noqa: S608
# A shop's wines that active searches cover, each with the number of that shop's wines that its narrowest search covers.
# Reads only the searches whose key word is in the shop's list, and compares equal searches once.
COVERED_AT_SHOP = f"""
WITH listed AS MATERIALIZED (
    SELECT possible.word, array_agg(document.wine_id) AS wine_ids FROM pricing_winedocument document
    CROSS JOIN LATERAL ({KEY_WORDS}) possible (word)
    WHERE document.wine_id IN (SELECT wine_id FROM pricing_listing WHERE merchant_id = %(shop)s)
    GROUP BY possible.word
), search AS MATERIALIZED (
    SELECT DISTINCT word, query, vintage, colour FROM {SEARCH_KEYS} saved
    JOIN alerts_alert alert ON alert.id = alert_id
    WHERE word = ANY(ARRAY(SELECT word FROM listed)) AND alert.state <> 'paused' AND alert.deleted_at IS NULL
      AND strpos((SELECT lower(name) FROM pricing_merchant WHERE id = %(shop)s),
                 lower(coalesce(alert.search ->> 'shop', ''))) > 0
), candidate AS MATERIALIZED (
    SELECT word, wine_id, words, vintage, colour FROM listed
    CROSS JOIN LATERAL unnest(wine_ids) wine_id JOIN pricing_winedocument USING (wine_id)
    WHERE word IN (SELECT word FROM search)
), covered AS (
    SELECT array_agg(DISTINCT document.wine_id) AS wine_ids FROM search JOIN candidate document USING (word)
    WHERE {COVERS} GROUP BY search.query, search.vintage, search.colour
)
SELECT wine_id, min(cardinality(wine_ids)) FROM covered, unnest(wine_ids) wine_id GROUP BY wine_id
"""  # noqa: S608


class CoveringSearches(NamedTuple):
    """By alert: the wines that its search covers, and how often it had been edited when these were read."""

    wines: dict[int, tuple[str, ...]]
    edit_counts: dict[int, int]


def searches_covering(wine_ids: Collection[str]) -> CoveringSearches:
    """Returns the searches that the offers of these wines may concern, each with those of the wines that it covers.

    Makes 2 queries, and 4 more if there are wishes among them.
    """
    values = {"wines": list(wine_ids), "dollars": dollar_values()}
    with pipelined(), by_index():
        covering = run(COVERING, values)

    found: dict[int, list[str]] = {}
    edit_counts = {}
    wish_ids = []
    for alert_id, edit_count, is_wish, covered in sorted(covering.fetchall()):
        found[alert_id] = sorted(set(covered))
        edit_counts[alert_id] = edit_count
        if is_wish:
            wish_ids.append(alert_id)

    if wish_ids:
        stored = Alert.objects.filter(pk__in=wish_ids).values_list("pk", "wish")
        found = keep_wished(found, {alert_id: Wish(**wish) for alert_id, wish in stored if wish})
    wines = {alert_id: tuple(covered) for alert_id, covered in found.items() if covered}
    return CoveringSearches(wines, edit_counts)


def select_own_covering(user_id: int, wine_ids: Collection[str]) -> RawSQL:
    """Returns a subquery of the IDs of a person's searches that may cover any of these wines, at any price."""
    return RawSQL(OWN_COVERING, [user_id, list(wine_ids)])  # noqa: S611  (a constant)


def find_searched_wines(merchant_id: str) -> dict[str, int]:
    """Returns the rows of COVERED_AT_SHOP: 1 query on a site without searches, else 2."""
    if not SearchKey.objects.exists():
        return {}
    return dict(fetch_tuples(COVERED_AT_SHOP, {"shop": merchant_id}))


def list_covered(search: SavedSearch, *, limit: int | None, after: str = "") -> list[str]:
    """Returns the IDs of the wines that a search covers, in order, whatever their shops and prices."""
    return _list_covered([search], order=BY_ID, limit=limit, after=after)[search]


def list_cheapest_covered(search: SavedSearch, *, limit: int) -> list[str]:
    """Returns the IDs of the wines that a search covers, the cheapest first. Wines without an offer come last."""
    return _list_covered([search], order=BY_PRICE, limit=limit)[search]


def list_covered_by_each(alerts: Collection[Alert], *, limit: int | None) -> dict[int, list[str]]:
    """Returns, by alert ID, the IDs of the wines that each alert's search covers, the cheapest first."""
    covered = _list_covered({alert.saved_search for alert in alerts}, order=BY_PRICE, limit=limit)
    return {alert.pk: covered[alert.saved_search] for alert in alerts}


def _list_covered(
    searches: Collection[SavedSearch], *, order: str, limit: int | None, after: str = ""
) -> dict[SavedSearch, list[str]]:
    """Makes 1 query, and 3 more for wishes."""
    if not searches:
        return {}
    values = {
        "queries": [search.tsquery() for search in searches],
        "vintages": [search.vintage for search in searches],
        "colours": [search.colour for search in searches],
        "limits": [None if search.wish else limit for search in searches],
        "after": after,
    }
    rows = fetch_tuples(COVERED.format(order=order), values, using=router.db_for_read(WineDocument))
    found = {search: wine_ids for search, (wine_ids,) in zip(searches, rows, strict=True)}
    covered = keep_wished(found, {search: search.wish for search in searches if search.wish})
    return {search: wine_ids[:limit] for search, wine_ids in covered.items()}


def save_keys(alerts: Sequence[Alert]) -> None:
    """Lets `searches_covering` find these alerts by their present searches."""
    SearchKey.objects.filter(alert__in=alerts).delete()
    SearchKey.objects.bulk_create(key for alert in alerts for key in make_keys(alert))


def make_keys(alert: Alert) -> list[SearchKey]:
    search = alert.saved_search
    return [
        SearchKey(
            alert=alert,
            word=word,
            currency=alert.currency,
            highest_price=alert.target or LARGEST_NATIVE_PRICE,
            query=search.tsquery(),
            wish_query=search.tsquery() if search.wish else None,
            vintage=search.vintage,
            colour=search.colour,
            version=VERSION_TAG,
        )
        for word in sorted(search.key_words())
    ]
