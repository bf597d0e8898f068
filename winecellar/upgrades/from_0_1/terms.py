"""Turns the wines that were made of titles such as “Montrose 2016 In Bond” into offers on those terms.

The wine's offers and history get the terms. Then it is merged into the real wine, or renamed if there is none. The job
`match-listings` does this before it gives a wine its keys, so once for each wine.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import replace
from datetime import datetime

from alerts.models import Alert
from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.corrections import rules, services
from pricing.corrections.offers import list_offers
from pricing.corrections.transfer import publish_corrected
from pricing.listings.identifying import identify, wine_store
from pricing.listings.identifying.known_wines import KnownWines
from pricing.models import Wine
from pricing.names import matching
from pricing.names.listed import MatchedBy
from pricing.names.matching import KnownWine, SoughtWine
from pricing.names.stated_terms import NO_TERMS, split_title
from pricing.terms import Terms
from winecellar.upgrades.rematching.terms import give_terms_of_titles

_LAST_WORD = re.compile(r" (?=\S+$)")


def correct_wines(run: Run, wine_ids: Collection[str]) -> None:
    known = KnownWines()
    for wine in _find_wines(wine_ids):
        with run.fenced():
            _correct(wine, known, database.now())


def _find_wines(wine_ids: Collection[str]) -> list[Wine]:
    """Returns those of the wines that never had keys, and whose names have terms."""
    old = Wine.objects.filter(pk__any_of=wine_ids, keys_version=0, retired_at=None).order_by("created_at", "pk")
    return [wine for wine in old if _bare_name(wine.name) != wine.name]


def _correct(wine: Wine, known: KnownWines, now: datetime) -> None:
    """Corrects a result of `_find_wines`, in the caller's transaction. Raises CorrectionError if it is busy.

    Keep `known` for the following wines.
    """
    if not _is_made_of_titles(wine):
        return
    name = _bare_name(wine.name)
    real = _find_real_wine(wine, name, known)
    wine = services.lock([wine.pk, *([real.id] if real else [])])[wine.pk]
    listings = list(wine.listings.select_related("merchant").order_by("pk"))
    give_terms_of_titles(wine, listings)
    if any(Terms.parse(listing.terms).basis for listing in listings):
        # The wine's alerts keep counting its prices, which turn out to be without tax.
        Alert.objects.filter(wine=wine).update(includes_untaxed=True)
    wine_store.save_aliases(identify.find_new_aliases(listings, now=now))
    if real:
        services.merge(wine_id=wine.pk, into_id=real.id, now=now)
        return
    wine.name = name
    wine.save(update_fields=["name"])
    publish_corrected(wine, wine, merged=False, now=now)
    known.by_id.pop(wine.pk, None)  # so that it is loaded with its new name


def _bare_name(name: str) -> str:
    """Removes the terms. An abbreviation may be the last word, since a name has lost the vintage before it."""
    for text in (name, _LAST_WORD.sub(", ", name)):
        if (rest := split_title(text)[1]) != text:
            return rest or name
    return name


def _is_made_of_titles(wine: Wine) -> bool:
    """Returns False for a wine whose ID a merchant sends: after a merge, its prices would have no terms."""
    listings = list(wine.listings.all())
    shops = {listing.merchant_id for listing in listings if listing.matched_by != MatchedBy.WINE_ID}
    is_sent_by_id = any(offer.merchant_id not in shops and not offer.withdrawn_at for offer in list_offers([wine.pk]))
    return not is_sent_by_id and any(split_title(listing.title)[0] != NO_TERMS for listing in listings)


def _find_real_wine(wine: Wine, name: str, known: KnownWines) -> KnownWine | None:
    known.load([wine.pk])
    own = known.by_id[wine.pk]
    sought = SoughtWine(
        replace(own.descriptions[0], title=name), prices={code: max(each) for code, each in own.prices.items()}
    )
    known.load_near([sought.description])
    others = (each for each in known.near(sought.description) if _bare_name(each.facts.name) == each.facts.name)
    real = matching.find_wine(sought, others).wine
    return real if real and not real.is_retired and not rules.find_obstacle(wine, real) else None
