"""Says which wines alerts watch, and which alerts watch a wine.

An alert for a wine watches that bottle and the similar wines that its owner has ticked, and for “any vintage” the other
vintages of each. The bottle on a pasted page is a wine too. An alert for a search watches what the search finds.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, field
from typing import Any

from django.db.models import Exists, Func, OuterRef, Q, QuerySet, TextField
from django.db.models.functions import Coalesce

from alerts.cover import searches
from alerts.cover.wished_wines import keep_wished
from alerts.models import HAS_SIMILAR_WINES, Alert
from jobs.lib.database import by_index, pipelined, run
from pricing.models import IN_CATALOGUE, FollowedBottle, Wine
from pricing.vintages import find_other_vintages

# Looks up each wine by itself (LIMIT). With EXISTS the planner may read all alerts, and keep that plan.
WINES_WITH_OWN_ALERTS = """
SELECT wine.id FROM unnest(%(wines)s::text[]) AS wine (id) CROSS JOIN LATERAL (
    SELECT FROM alerts_alert WHERE wine_id = wine.id AND NOT (state = 'paused') AND deleted_at IS NULL LIMIT 1
) AS alert
"""
# These wines and their other vintages.
RELATED = """related (id) AS (
    SELECT unnest(%(wines)s::text[]) UNION SELECT other.id FROM pricing_wine wine, LATERAL (
        SELECT id FROM pricing_wine WHERE family_id = wine.family_id AND size_ml = wine.size_ml OFFSET 0
    ) other WHERE wine.id = ANY(%(wines)s)
)"""
# In the next two, alerts with the same wines share a row.
COVERAGE = "wine_id, vintage_name, similar_wine_ids, edit_count"
ALERTS_FOR_ANY_VINTAGE = f"""
WITH {RELATED} SELECT alike.* FROM related, LATERAL (
    SELECT array_agg(id), {COVERAGE} FROM alerts_alert
    WHERE wine_id = related.id AND NOT (vintage_name = '') GROUP BY {COVERAGE}
) alike
"""  # noqa: S608  (constants)
# A related wine may be their own, or a similar one that may have been merged since.
ALERTS_WITH_SIMILAR_WINES = f"""
WITH {RELATED}, ticked (id) AS (
    SELECT id::text FROM related UNION SELECT id FROM pricing_wine WHERE merged_into_id = ANY(ARRAY(TABLE related))
)
SELECT array_agg(id), {COVERAGE} FROM (
    SELECT id, {COVERAGE} FROM alerts_alert WHERE similar_wine_ids IS NOT NULL AND wine_id = ANY(ARRAY(TABLE related))
    UNION
    SELECT id, {COVERAGE} FROM alerts_alert
    WHERE similar_wine_ids IS NOT NULL AND similar_wine_ids && ARRAY(TABLE ticked)
) alert WHERE EXISTS (SELECT FROM alerts_alert WHERE similar_wine_ids IS NOT NULL) GROUP BY {COVERAGE}
"""  # noqa: S608
HAS_SEARCHES = "SELECT EXISTS (SELECT FROM alerts_searchkey)"

AlertWines = dict[int, tuple[str, ...]]  # the IDs of wines, by alert


@dataclass(frozen=True, slots=True)
class WatchedWines:
    """The wines of an alert for a wine. `similar` includes their vintages, where these count."""

    own_id: str
    vintages: list[Wine]
    similar: list[Wine]

    @property
    def ids(self) -> tuple[str, ...]:
        """Returns each ID once, the alert's own first."""
        others = (wine.pk for wine in (*self.vintages, *self.similar))
        return tuple(dict.fromkeys([self.own_id, *others]))


@dataclass(frozen=True, slots=True)
class Cover:
    """The alerts that watch some wines. `wine_ids` are those of the wines that have any.

    `by_alert` has all wines of an alert with other wines than its own, and for a search those that were asked for. It
    leaves out alerts for one bottle: a wine may have a hundred thousand, which an index finds by wine and price.
    `edit_counts` says how often each of these alerts had been edited when its wines were read.
    """

    wine_ids: set[str] = field(default_factory=set)
    by_alert: AlertWines = field(default_factory=dict)
    edit_counts: dict[int, int] = field(default_factory=dict)
    site_has_searches: bool = False


def wines_of(alerts: Collection[Alert]) -> dict[int, WatchedWines]:
    """Returns the wines of the alerts that are not for a search: 2 queries, or none if each is for one bottle."""
    named_ids = {wine_id for alert in alerts for wine_id in alert.similar_wine_ids or ()}
    named_ids |= {alert.wine_id for alert in alerts if alert.wine_id and alert.any_vintage}
    rows = Wine.objects.filter(pk__in=named_ids).select_related("merged_into") if named_ids else ()
    named = {wine.pk: wine.merged_into or wine for wine in rows}
    vintages = find_other_vintages(list(named.values())) if named else {}
    watched = {}
    for alert in alerts:
        if alert.wine_id is None:
            continue
        ticked = [named[wine_id] for wine_id in alert.similar_wine_ids or () if wine_id in named]
        if alert.any_vintage:
            similar = [each for wine in ticked for each in (wine, *vintages[wine.pk])]
            watched[alert.pk] = WatchedWines(alert.wine_id, vintages.get(alert.wine_id, []), similar)
        else:
            watched[alert.pk] = WatchedWines(alert.wine_id, vintages=[], similar=ticked)
    return watched


def alerts_covering(wine_ids: set[str]) -> Cover:
    """Returns the alerts that a change of these wines may concern. Call it in a transaction.

    Makes one round trip, and more queries only for searches and for alerts with other wines.
    """
    wines = {"wines": list(wine_ids)}
    with pipelined(), by_index():
        with_own_alerts = run(WINES_WITH_OWN_ALERTS, wines)
        for_any_vintage = run(ALERTS_FOR_ANY_VINTAGE, wines)
        with_similar_wines = run(ALERTS_WITH_SIMILAR_WINES, wines)
        any_search = run(HAS_SEARCHES, [])
    alike = {}
    edit_counts: dict[int, int] = {}
    for ids, wine_id, vintage_name, similar_ids, edit_count in (
        for_any_vintage.fetchall() + with_similar_wines.fetchall()
    ):
        alike[Alert(pk=ids[0], wine_id=wine_id, vintage_name=vintage_name, similar_wine_ids=similar_ids)] = ids
        for alert_id in ids:
            edit_counts.setdefault(alert_id, edit_count)  # the earlier one, if both statements have it
    watched = wines_of(alike)
    by_alert: AlertWines = {}
    for alert, alert_ids in alike.items():
        by_alert |= dict.fromkeys(alert_ids, watched[alert.pk].ids)
    [(site_has_searches,)] = any_search.fetchall()
    if site_has_searches:
        covering = searches.searches_covering(wine_ids)
        by_alert |= covering.wines
        edit_counts |= covering.edit_counts
    covered = {wine_id for (wine_id,) in with_own_alerts.fetchall()}.union(*set(by_alert.values()))
    return Cover(covered & wine_ids, by_alert, edit_counts, site_has_searches)


def own_alerts_covering(user_id: int, wines: Collection[Wine]) -> list[Alert]:
    """Returns a person's alerts that watch any of these wines at any price, oldest first: 1 query, and `wines_of`.

    Includes paused alerts, and those for a pasted page whose private bottle is one of these wines.
    """
    wine_ids = {wine.pk for wine in wines}
    pasted = FollowedBottle.objects.filter(user=user_id, known_wine_id__in=wine_ids, private_wine=OuterRef("wine"))
    is_found = Q(pk__in=searches.select_own_covering(user_id, wine_ids))
    may_be_vintage = Q(wine__family_id__in={wine.family_id for wine in wines}) & ~Q(vintage_name="")
    candidates = list(
        Alert.live.filter(user=user_id)
        .annotate(is_pasted=Exists(pasted))
        .filter(Q(wine__in=wine_ids) | Q(is_pasted=True) | is_found | may_be_vintage | HAS_SIMILAR_WINES)
        .select_related("wine", "merchant")
        .order_by("pk")
    )
    in_doubt = [alert for alert in candidates if alert.wine_id not in wine_ids and not alert.is_pasted]
    unrelated = {pk for pk, watched in wines_of(in_doubt).items() if wine_ids.isdisjoint(watched.ids)}
    wishes = {alert.pk: wish for alert in candidates if (wish := alert.saved_search.wish)}
    wished = keep_wished(dict.fromkeys(wishes, tuple(wine_ids)), wishes)
    unrelated |= {pk for pk in wishes if not wished[pk]}
    return [alert for alert in candidates if alert.pk not in unrelated]


def select_wines_of(alerts: QuerySet[Alert]) -> QuerySet[Any, Any]:
    """Returns a query of the IDs that `wines_of` gives, for more alerts than we want to load."""
    in_any_vintage = Wine.objects.filter(pk__in=select_chosen_wines(alerts.exclude(vintage_name="")))
    is_vintage = Exists(in_any_vintage.filter(family_id=OuterRef("family_id"), size_ml=OuterRef("size_ml")))
    vintages = Wine.objects.filter(IN_CATALOGUE, is_vintage).order_by().values_list("pk")
    return select_chosen_wines(alerts).union(vintages).order_by()


def select_chosen_wines(alerts: QuerySet[Alert]) -> QuerySet[Any, Any]:
    """Returns a query of the IDs of the alerts' own and ticked wines, without other vintages."""
    each_ticked = Func("similar_wine_ids", function="unnest", output_field=TextField())
    ticked = Wine.objects.filter(pk__in=alerts.filter(HAS_SIMILAR_WINES).values_list(each_ticked)).order_by()
    own = alerts.exclude(wine=None).order_by().values_list("wine").distinct()
    return own.union(ticked.values_list(Coalesce("merged_into", "pk", output_field=TextField()))).order_by()
