"""Decides what becomes of a stored bottle's candidates: its wine, a question for its owner, or nothing."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import cache
from typing import NamedTuple
from uuid import UUID

from pricing.models import Wine
from pricing.names.listed import MatchedBy
from pricing.vintages import members_of
from winecellar.cellars.matching.candidates import Candidate, NearWines, SoughtBottle, read_label
from winecellar.cellars.matching.own_vintage import find_own_vintage, find_undated, is_other_vintage
from winecellar.cellars.models import Bottle

WINE_COLUMNS = ("name", "vintage", "vintage_unknown", "size_ml", "family_id", "merged_into", "created_at")


class Link(NamedTuple):
    """The columns of a Bottle that matching writes."""

    wine_id: str | None
    linked_by: str
    guess_id: str | None = None
    family_id: str | None = None
    match_keys: tuple[int, ...] = ()
    relative_id: str | None = None
    doubts_relative: bool = False


def read_link(bottle: Bottle) -> Link:
    family_id = str(bottle.family_id) if bottle.family_id else None
    return Link(
        bottle.wine_id,
        bottle.linked_by,
        bottle.guess_id,
        family_id,
        tuple(bottle.match_keys),
        bottle.relative_id,
        bottle.doubts_relative,
    )


class LinkChooser:
    """Chooses the links of some bottles, with at most 10 queries. Bottles with equal labels are matched once.

    A link by name stays when wines come or change. But those of the bottles `to_verify` may be an earlier matcher's.
    """

    def __init__(self, bottles: Sequence[Bottle], *, to_verify: Collection[Bottle] = ()) -> None:
        self._wines: dict[str, Wine] = {}
        self._load_wines(
            pk for bottle in bottles for pk in (bottle.wine_id, bottle.relative_id, *bottle.declined_wines)
        )
        self._load_wines(wine.merged_into_id for wine in self._wines.values())
        unsettled = [bottle for bottle in bottles if not self._is_settled(bottle)]
        self._families = _load_families(filter(None, map(self._find_relative, unsettled)))
        seek = cache(SoughtBottle)
        self._sought = {bottle: seek(read_label(bottle), grapes=bottle.grapes) for bottle in unsettled}
        distinct = dict.fromkeys(self._sought.values())
        by_name = {each: each.wine_id for each in to_verify if each.wine_id and each.linked_by == MatchedBy.NAME}
        near = NearWines(distinct, wine_ids=by_name.values())
        self._mismatched = {
            each for each, wine_id in by_name.items() if near.has_other_name(self._sought[each], wine_id)
        }
        self._find_family = cache(near.find_family)
        self._candidates = {sought: near.list_candidates(sought) for sought in distinct}
        self._load_wines(candidate.wine_id for candidates in self._candidates.values() for candidate in candidates)

    def choose(self, bottle: Bottle) -> Link:
        if self._is_settled(bottle):
            return Link(bottle.wine_id, bottle.linked_by)
        if relative := self._find_relative(bottle):
            return self._choose_in_family(bottle, relative)
        return self._choose_by_name(bottle)

    def _find_relative(self, bottle: Bottle) -> Wine | None:
        """Returns the wine whose family the bottle is of. Stored rows and exports may have it as their own wine."""
        if self._has_other_vintage(bottle):
            wine_id = bottle.wine_id
        elif bottle.wine_id is None or bottle.linked_by == MatchedBy.NAME:
            wine_id = bottle.relative_id
        else:
            return None
        wine = self._wines.get(wine_id or "")
        return self._wines[wine.merged_into_id] if wine and wine.merged_into_id else wine

    def _choose_in_family(self, bottle: Bottle, relative: Wine) -> Link:
        family = [relative, *self._families[relative.family_id]]
        own = find_own_vintage(bottle, family)
        had_its_price = bottle.doubts_relative or self._has_other_vintage(bottle)
        doubts_relative = had_its_price and is_other_vintage(bottle, relative)
        if doubts_relative:
            guess_id: str | None = relative.pk
        else:
            guess_id = None if own else self._guess_own_vintage(bottle, family)
        return Link(
            wine_id=own.pk if own else None,
            linked_by=MatchedBy.NAME.value if own else "",
            guess_id=guess_id,
            family_id=str(relative.family_id) if relative.family_id else None,
            match_keys=() if own else tuple(self._sought[bottle].keys),
            relative_id=relative.pk,
            doubts_relative=doubts_relative,
        )

    def _guess_own_vintage(self, bottle: Bottle, family: Sequence[Wine]) -> str | None:
        """Returns the ID of a wine that may be the bottle's own vintage, or None.

        A shop may list it outside the family, or without its year.
        """
        if candidates := self._list_candidates(bottle):
            return candidates[0].wine_id
        undated = find_undated(bottle, (wine for wine in family if wine.pk not in bottle.declined_wines))
        return undated.pk if undated else None

    def _list_candidates(self, bottle: Bottle) -> list[Candidate]:
        declined = {wine.merged_into_id or wine.pk for wine in self._list_declined(bottle)}
        return [candidate for candidate in self._candidates[self._sought[bottle]] if candidate.wine_id not in declined]

    def _choose_by_name(self, bottle: Bottle) -> Link:
        link = Link(None, "") if bottle in self._mismatched else Link(bottle.wine_id, bottle.linked_by)
        sought, candidates = self._sought[bottle], self._list_candidates(bottle)
        for candidate in candidates:
            if candidate.is_certain and self._may_link(bottle, candidate):
                link = Link(candidate.wine_id, MatchedBy.NAME.value)
        if self._is_exact(bottle, link.wine_id):
            return link

        if link.wine_id:
            better = (candidate for candidate in candidates if candidate.is_own_size)
            guesses = [candidate.wine_id for candidate in better if candidate.wine_id != link.wine_id]
        else:
            guesses = [candidate.wine_id for candidate in candidates]
            link = link._replace(family_id=self._choose_family(bottle, sought))
        return link._replace(guess_id=guesses[0] if guesses else None, match_keys=tuple(sought.keys))

    def _is_settled(self, bottle: Bottle) -> bool:
        """Returns whether no wine could change the link: the owner wants none, or more than a name speaks for it."""
        if bottle.wine_id is None:
            return bottle.wants_wine is False
        if bottle.linked_by == MatchedBy.NAME or self._has_other_vintage(bottle):
            return False
        return self._is_exact(bottle, bottle.wine_id)

    def _has_other_vintage(self, bottle: Bottle) -> bool:
        return bottle.wine_id is not None and is_other_vintage(bottle, self._wines[bottle.wine_id])

    def _is_exact(self, bottle: Bottle, wine_id: str | None) -> bool:
        """Returns whether a wine has the bottle's size, and its year if it has one."""
        if wine_id is None:
            return False
        wine = self._wines[wine_id]
        return wine.size_ml == bottle.size_ml and bottle.vintage in (None, wine.vintage)

    def _may_link(self, bottle: Bottle, candidate: Candidate) -> bool:
        if bottle.wine_id is None:
            return not self._may_have_removed(bottle, self._wines[candidate.wine_id])
        is_step_back = not candidate.is_own_size and self._is_exact(bottle, bottle.wine_id)
        return bottle.linked_by == MatchedBy.NAME and not is_step_back

    @staticmethod
    def _may_have_removed(bottle: Bottle, wine: Wine) -> bool:
        """Returns whether the owner may have unlinked this wine from the bottle.

        Rows without `wants_wine` show only when their owner last changed them, not whether a wine was removed.
        """
        return bottle.wants_wine is None and bottle.changed_at is not None and wine.created_at <= bottle.changed_at

    def _choose_family(self, bottle: Bottle, sought: SoughtBottle) -> str | None:
        family_id = self._find_family(sought)
        is_declined = any(wine.family_id == family_id for wine in self._list_declined(bottle))
        return str(family_id) if family_id and not is_declined else None

    def _list_declined(self, bottle: Bottle) -> Iterator[Wine]:
        return filter(None, map(self._wines.get, bottle.declined_wines))

    def _load_wines(self, wine_ids: Iterable[str | None]) -> None:
        if missing := {wine_id for wine_id in wine_ids if wine_id} - self._wines.keys():
            wines = Wine.objects.filter(pk__any_of=missing).order_by()
            loaded = wines.only(*WINE_COLUMNS)
            self._wines |= {wine.pk: wine for wine in loaded}


def _load_families(wines: Iterable[Wine]) -> dict[UUID | None, list[Wine]]:
    families = defaultdict(list)
    for member in members_of({wine.family_id for wine in wines}).only(*WINE_COLUMNS):
        families[member.family_id].append(member)
    return families
