"""Loads the wines that share a key with some listings, with everything that the matcher weighs, and stores keys."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence

from jobs.lib.database import execute, fetch_by_index
from pricing.constants import PRICE_CURRENCY
from pricing.listings.identifying.same_rows import Alias, AliasSource
from pricing.listings.state import KNOWN_PRICE
from pricing.names import keys
from pricing.names.details import Vintage, comparable
from pricing.names.matching import Description, KnownWine, describe_facts
from pricing.names.new_wines import WineProfile
from pricing.names.vocabulary import spell

MAX_WITHOUT_KEYS = 2_000  # up to so many wines without keys are all compared
FIND_BY_KEYS = """
SELECT sought.key, found.wine_id FROM unnest(%(keys)s::bigint[], %(limits)s::int[]) AS sought (key, most),
LATERAL (SELECT wine_id FROM pricing_winekey WHERE key = sought.key ORDER BY wine_id LIMIT sought.most) AS found
"""
WITHOUT_KEYS = "(keys_version < %(version)s OR keys_version > %(version)s)"  # <> cannot use the index
FIND_WITHOUT_KEYS = f"SELECT id FROM pricing_wine WHERE {WITHOUT_KEYS} LIMIT %(limit)s"  # noqa: S608
FIND_WITHOUT_KEYS_AMONG = "SELECT id FROM pricing_wine WHERE id = ANY (%(ids)s) AND keys_version <> %(version)s"
LOAD_KEYS = "SELECT array_agg(key) FROM pricing_winekey WHERE wine_id = ANY (%(ids)s)"
# Postgres generates the column `words`, which the model does not have.
FIND_BY_WORDS = """
SELECT id FROM pricing_wine WHERE words && %(words)s::text[] AND keys_version <> %(version)s
UNION SELECT id FROM pricing_wine WHERE gtin = ANY (%(codes)s) AND gtin <> ''
UNION SELECT id FROM pricing_wine WHERE lwin = ANY (%(codes)s) AND lwin <> ''
"""
LOAD_WINES = """
SELECT id, vintage, vintage_unknown, size_ml, retired_at IS NOT NULL, family_id, gtin, lwin,
       name, producer, colour, country, region
FROM pricing_wine WHERE id = ANY (%(ids)s) AND merged_into_id IS NULL AND visibility = 'public'
"""
LOAD_ALIASES = """
SELECT wine_id, title, producer, category, gtin, lwin, merchant_id, source_id
FROM pricing_winealias WHERE wine_id = ANY (%(ids)s) ORDER BY id
"""
# Listings have their prices in the shop's currency, and offers also those that were sent by wine ID.
LOAD_PRICES = f"""
SELECT wine_id, currency, {KNOWN_PRICE}::float / coalesce(pack, 1) FROM pricing_listing
WHERE wine_id = ANY (%(ids)s) AND {KNOWN_PRICE} IS NOT NULL AND merchant_id <> %(misread)s
UNION SELECT wine_id, '{PRICE_CURRENCY}', price_usd::float FROM pricing_anyoffer
WHERE wine_id = ANY (%(ids)s) AND merchant_id <> %(misread)s
"""  # noqa: S608
INSERT_KEYS = """
INSERT INTO pricing_winekey (key, wine_id) SELECT * FROM unnest(%s::bigint[], %s::text[]) ON CONFLICT DO NOTHING
"""
MARK_KEYS = "UPDATE pricing_wine SET keys_version = %s WHERE id = ANY (%s) AND keys_version <> %s"


class KnownWines:
    """The wines that have been loaded or added so far. `aliases` has those of each wine, the oldest first.

    The stored prices of a `misread_merchant` are left out, since they may be wrong sixfold.
    """

    def __init__(self, *, misread_merchant: str = "") -> None:
        self.misread_merchant = misread_merchant
        self.by_id: dict[str, KnownWine] = {}
        self.aliases: dict[KnownWine, list[Alias]] = defaultdict(list)
        self._by_key: dict[int, list[KnownWine]] = defaultdict(list)

    def load_near(self, descriptions: Collection[Description], *, wine_ids: Iterable[str] = ()) -> None:
        """Loads the wines that the descriptions may be, and those with these IDs: at most 6 queries."""
        sought: dict[int, int] = {}
        for each in descriptions:
            sought |= {key: limit for key, limit in each.keys.sought.items() if limit > sought.get(key, 0)}
        found = fetch_by_index(FIND_BY_KEYS, {"keys": _array(sought), "limits": _array(sought.values())})
        without_keys = _find_without_keys(descriptions)
        self.load({*wine_ids, *without_keys, *(wine_id for _, wine_id in found)})
        for key, wine_id in found:
            if wine := self.by_id.get(wine_id):
                self.index(wine, [key])
        for wine in filter(None, map(self.by_id.get, without_keys)):
            self.index(wine, stored_keys(wine))

    def load(self, wine_ids: Collection[str]) -> None:
        """Loads public wines by their IDs, except merged ones: at most 3 queries."""
        ids = {"ids": sorted(set(wine_ids) - self.by_id.keys())}
        if not ids["ids"]:
            return
        for row in fetch_by_index(LOAD_WINES, ids):
            wine_id, vintage, is_unknown, size_ml, is_retired, family_id, gtin, lwin, *facts = row
            is_unknown = is_unknown and not vintage
            wine = KnownWine(wine_id, WineProfile(*facts), vintage, is_unknown, size_ml, is_retired, family_id)
            wine.descriptions.append(describe_facts(wine.facts, wine, gtin=gtin, lwin=lwin))
            self.by_id[wine_id] = wine
        for wine_id, title, *details, merchant_id, source_id in fetch_by_index(LOAD_ALIASES, ids):
            if known := self.by_id.get(wine_id):
                vintage = None if known.vintage_unknown else Vintage(known.vintage)
                known.add_alias(Description(title, vintage, known.size_ml, *details))
                self.aliases[known].append(Alias(AliasSource(merchant_id, source_id), known.descriptions[-1]))
        for wine_id, currency, price in fetch_by_index(LOAD_PRICES, {**ids, "misread": self.misread_merchant}):
            if known := self.by_id.get(wine_id):
                known.prices.setdefault(currency, []).append(price)

    def list_aliases(self, wine: KnownWine, source: AliasSource) -> list[Description]:
        return [alias.description for alias in self.aliases[wine] if alias.source == source]

    def near(self, description: Description) -> Iterator[KnownWine]:
        """Yields each wine that shares a key with the description once."""
        by_key = self._by_key
        sought = description.keys.sought.items()
        return iter({wine: None for key, limit in sought if key in by_key for wine in by_key[key][:limit]})

    def index(self, wine: KnownWine, found_keys: Iterable[int]) -> None:
        """Lets later descriptions find a wine by these keys. Stores nothing."""
        for key in found_keys:
            wines = self._by_key[key]
            if len(wines) < keys.MAX_SAME and wine not in wines:
                wines.append(wine)


def stored_keys(wine: KnownWine) -> set[int]:
    return {key for each in wine.descriptions for key in each.keys.stored}


def load_keys(wine_ids: Collection[str]) -> set[int]:
    """Returns the keys of these wines, and perhaps some of their former names. Makes only those that are not stored."""
    ids = list(wine_ids)
    [(stored,)] = fetch_by_index(LOAD_KEYS, {"ids": ids})
    without_keys = fetch_by_index(FIND_WITHOUT_KEYS_AMONG, {"ids": ids, "version": keys.VERSION})
    known = KnownWines()
    known.load([wine_id for (wine_id,) in without_keys])
    return set(stored or ()).union(*map(stored_keys, known.by_id.values()))


def save_keys(rows: Iterable[tuple[int, str]]) -> None:
    """Stores keys with the IDs of their wines, which the caller has locked."""
    if ordered := sorted(set(rows)):
        execute(INSERT_KEYS, [_array(key for key, _ in ordered), "{" + ",".join(id_ for _, id_ in ordered) + "}"])


def refresh_keys(wine_ids: Sequence[str]) -> None:
    """Stores the keys of the names and aliases that these wines have now. The caller has locked them."""
    known = KnownWines()
    known.load(wine_ids)
    save_keys((key, wine.id) for wine in known.by_id.values() for key in stored_keys(wine))
    execute(MARK_KEYS, [keys.VERSION, list(wine_ids), keys.VERSION])


def list_without_keys(limit: int) -> list[str]:
    """Returns wines that were stored without keys, or whose keys another vocabulary has made."""
    return [wine_id for (wine_id,) in fetch_by_index(FIND_WITHOUT_KEYS, {"version": keys.VERSION, "limit": limit})]


def _find_without_keys(descriptions: Collection[Description]) -> list[str]:
    """Finds wines until the job `match-listings` has given them keys. Of many, only those that share a word."""
    wine_ids = list_without_keys(MAX_WITHOUT_KEYS + 1) if descriptions else []
    if len(wine_ids) <= MAX_WITHOUT_KEYS:
        return wine_ids
    words = {
        word
        for each in descriptions
        for word in comparable(f"{each.title} {each.producer}").split()
        if spell(word) in (each.name.words | each.name.producer) - each.name.common
    }
    codes = {code for each in descriptions for code in (each.gtin, each.lwin) if code}
    values = {"words": sorted(words), "codes": sorted(codes), "version": keys.VERSION}
    return [wine_id for (wine_id,) in fetch_by_index(FIND_BY_WORDS, values)]


def _array(numbers: Iterable[int]) -> str:
    """Writes an array as text, which is several times as fast as psycopg's adaptation of a long list."""
    return "{" + ",".join(map(str, numbers)) + "}"
