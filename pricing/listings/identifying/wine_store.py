"""Stores what the matcher has decided: new wines, aliases, keys and likely duplicates."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from hashlib import blake2b
from typing import NamedTuple

from jobs.lib.database import execute, fetch_tuples
from jobs.messages import dumps
from pricing.listings.identifying.known_wines import save_keys
from pricing.listings.identifying.same_rows import Alias, AliasSource
from pricing.listings.identifying.wines import publish_described
from pricing.models import Listing, Wine, WineAlias
from pricing.names import keys
from pricing.names.listed import MatchedBy
from pricing.names.matching import Description, FoundWine, KnownWine, describe_facts

# One JSON parameter each: model instances would take longer than everything else.
INSERT_WINES = """
INSERT INTO pricing_wine (id, name, producer, vintage, vintage_unknown, size_ml, colour, country, region, gtin, lwin,
                          family_id, keys_version, matched_version)
SELECT id, name, producer, vintage, vintage_unknown, size_ml, colour, country, region, gtin, lwin,
       family_id, %(version)s, %(version)s
FROM jsonb_populate_recordset(NULL::pricing_wine, %(wines)s::jsonb) ON CONFLICT (id) DO NOTHING RETURNING id
"""
INSERT_ALIASES = """
INSERT INTO pricing_winealias (wine_id, merchant_id, source_id, title, producer, category, gtin, lwin)
SELECT wine_id, merchant_id, source_id, title, producer, category, gtin, lwin
FROM jsonb_populate_recordset(NULL::pricing_winealias, %s::jsonb)
"""
INSERT_DUPLICATES = """
INSERT INTO pricing_likelyduplicate (wine_id, other_id, is_remote)
SELECT * FROM unnest(%s::text[], %s::text[], %s::boolean[]) ON CONFLICT DO NOTHING
"""
MISSING_FACTS = ("colour", "country", "region")  # that a later listing may add
MAX_NEAR_NAMES = 2  # doubtful ones that are noted for one wine, and as many remote ones
MAX_NAMESAKES = 100  # wines that one merchant describes in the same way


class NearName(NamedTuple):
    """A row of LikelyDuplicate."""

    wine: KnownWine
    other: KnownWine
    is_remote: bool


@dataclass
class WineChanges:
    """What is to be stored. `new_wines` has the description that each one was made from."""

    new_wines: dict[KnownWine, Description] = field(default_factory=dict)
    aliases: list[tuple[KnownWine, AliasSource, Description]] = field(default_factory=list)
    near_names: list[NearName] = field(default_factory=list)
    non_vintage: set[KnownWine] = field(default_factory=set)  # whose vintage was not stated until now
    misplaced: list[tuple[KnownWine, Alias]] = field(default_factory=list)  # of listings with another grape
    recoloured: set[KnownWine] = field(default_factory=set)  # whose colour we had guessed wrongly


def make_id(described: Description, *more: str) -> str:
    """Returns the same ID whenever a wine is described in the same way."""
    words = (described.producer, described.clean_title, str(described.vintage), str(described.size_ml), *more)
    return "wn_" + blake2b("\x1f".join(words).encode(), digest_size=6).hexdigest()


def was_added_by(wine: KnownWine, merchant_id: str) -> bool:
    """Returns whether a wine has an ID that a listing of this merchant would have given it, see `save_wines`."""
    for described in wine.descriptions:
        wine_id = merchant_id
        for _ in range(MAX_NAMESAKES):
            wine_id = make_id(described, wine_id)
            if wine_id == wine.id:
                return True
    return False


def list_near_names(wine: KnownWine, finding: FoundWine) -> list[NearName]:
    doubtful = [NearName(wine, other, is_remote=False) for other in finding.doubtful[:MAX_NEAR_NAMES]]
    return doubtful + [NearName(wine, other, is_remote=True) for other in finding.related[:MAX_NEAR_NAMES]]


def choose_free_ids(changes: WineChanges, earlier_wines: Collection[KnownWine]) -> None:
    """Gives each further new wine another ID while its own is taken, as `save_wines` would."""
    taken = {wine.id for wine in earlier_wines}
    waiting = [wine for wine in changes.new_wines if wine not in earlier_wines]
    while waiting:
        taken.update(Wine.objects.filter(pk__any_of=[wine.id for wine in waiting]).values_list("pk", flat=True))
        namesakes = []
        for wine in waiting:
            if wine.id in taken:
                wine.id = make_id(changes.new_wines[wine], wine.id)
                namesakes.append(wine)
            else:
                taken.add(wine.id)
        waiting = namesakes


def save_wines(changes: WineChanges) -> None:
    """Inserts the new wines. One whose ID is taken gets another."""
    waiting = dict(changes.new_wines)
    while waiting:
        by_id = {wine.id: wine for wine in waiting}
        rows = [_columns(wine, waiting[wine]) for wine in by_id.values()]
        for (wine_id,) in fetch_tuples(INSERT_WINES, {"version": keys.VERSION, "wines": dumps(rows)}):
            del waiting[by_id[wine_id]]
        for wine, described in waiting.items():
            wine.id = make_id(described, wine.id)


def remember(changes: WineChanges, *, now: datetime, retagged: Sequence[Wine] = ()) -> None:
    """Stores the rest, after `save_wines`, and publishes `wine.described`. The caller has locked the wines.

    The listings of the `retagged` wines have other categories or tags. That makes no alias, but matters to search, and
    may show which other vintages of its shop a wine belongs with.
    """
    if not (changes.aliases or changes.new_wines or changes.recoloured or retagged):
        return
    described = [(wine, description) for wine, _, description in changes.aliases]
    for wine, description in described:
        if wine not in changes.new_wines:
            _add_missing_facts(wine, description)
    for wine in changes.recoloured:
        Wine.objects.filter(pk=wine.id).update(colour=wine.facts.colour)
        described.append((wine, wine.descriptions[0]))
    for wine in changes.non_vintage:
        wine.vintage_unknown = False
        Wine.objects.filter(pk=wine.id).update(vintage_unknown=False)
    described += changes.new_wines.items()
    # A new wine may have taken the name of its other vintages, which is the one that people see and type.
    described += [(wine, wine.descriptions[0]) for wine in changes.new_wines]
    save_keys((key, wine.id) for wine, description in described for key in description.keys.stored)
    save_aliases(changes)
    for wine, alias in changes.misplaced:
        _forget(wine, alias)
    save_near_names(changes.near_names)
    names = {wine.pk: wine.name_in_events for wine in retagged}
    publish_described(names | {wine.id: wine.full_name for wine, _ in described}, now=now)


def save_aliases(changes: WineChanges) -> None:
    if changes.aliases:
        execute(INSERT_ALIASES, [dumps([_alias_columns(*alias) for alias in changes.aliases])])


def save_near_names(pairs: Sequence[NearName]) -> None:
    if pairs:
        wine_ids, other_ids = [pair.wine.id for pair in pairs], [pair.other.id for pair in pairs]
        execute(INSERT_DUPLICATES, [wine_ids, other_ids, [pair.is_remote for pair in pairs]])


def _forget(wine: KnownWine, alias: Alias) -> None:
    """Deletes a wrong alias, and has its listing identified again with its next price, unless a person matched it."""
    listings = Listing.objects.filter(wine=wine.id, merchant=alias.source.merchant_id, source_id=alias.source.source_id)
    if listings.filter(matched_by__in=(MatchedBy.PERSON, MatchedBy.WINE_ID)).exists():
        return
    WineAlias.objects.filter(wine=wine.id, title=alias.description.title, **alias.source._asdict()).delete()
    # Listings are locked before wines, so we must not wait for one. Without its name, its details count as changed.
    unlocked = list(listings.select_for_update(skip_locked=True).values_list("pk", flat=True))
    Listing.objects.filter(pk__in=unlocked).update(name="", details_digest=None)


def _add_missing_facts(wine: KnownWine, description: Description) -> None:
    """Fills in what the first shop has left out. The name stays."""
    missing = [name for name in MISSING_FACTS if not getattr(wine.facts, name)]
    if not missing:
        return
    facts = description.facts
    if wine.facts.country not in ("", facts.country):
        return
    if found := {name: value for name in missing if (value := getattr(facts, name))}:
        Wine.objects.filter(pk=wine.id, **dict.fromkeys(found, "")).update(**found)
        wine.facts = replace(wine.facts, **found)
        wine.descriptions[0] = describe_facts(wine.facts, wine)


def _columns(wine: KnownWine, described: Description) -> dict[str, object]:
    facts = wine.facts
    return {
        "id": wine.id,
        "name": facts.name,
        "producer": facts.producer,
        "colour": facts.colour,
        "country": facts.country,
        "region": facts.region,
        "vintage": wine.vintage,
        "vintage_unknown": wine.vintage_unknown,
        "size_ml": wine.size_ml,
        "gtin": described.gtin,
        "lwin": described.lwin,
        "family_id": str(wine.family_id),
    }


def _alias_columns(wine: KnownWine, source: AliasSource, described: Description) -> dict[str, str]:
    texts = {name: getattr(described, name) for name in ("title", "producer", "category", "gtin", "lwin")}
    return {"wine_id": wine.id, **source._asdict(), **texts}
