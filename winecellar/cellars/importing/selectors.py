"""Reads a cellar's imports, the wines of a preview, and the details of stored bottles."""

from __future__ import annotations

from datetime import datetime
from typing import Any, NamedTuple

from django.db.models import Case, F, Q, QuerySet, TextField, Value, When
from django.db.models.expressions import Combinable
from django.db.models.functions import Coalesce

from pricing.models import Wine
from winecellar.cellars.bottle_fields import FIELDS, NO_WINE
from winecellar.cellars.bottle_names import name_with_vintage
from winecellar.cellars.models import Cellar, Import
from winecellar.cellars.valuation.values_now import sum_worth
from winecellar.cellars.valuation.worth import Worth


def select_details() -> list[Combinable]:
    """Returns what `values_list` needs to read a Bottle as BottleDetails."""
    chosen_wine = Case(
        When(wine=None, wants_wine=False, then=Value(NO_WINE)),
        When(relative__isnull=False, doubts_relative=False, then="relative_id"),
        default=Value(""),
        output_field=TextField(),
    )
    wine_id = Coalesce("wine_id", Value(""), output_field=TextField())
    unstored = {"gtin": Value(""), "wine_id": wine_id, "chosen_wine": chosen_wine}
    return [F(field.name) if field.is_stored else unstored[field.name] for field in FIELDS.values()]


def select_imports(cellar: Cellar) -> QuerySet[Import]:
    """Selects the confirmed imports of a cellar, and the preview of the user for whom it was loaded."""
    is_preview = Q(state=Import.State.PREVIEW)
    confirmed = Q(cellar=cellar) & ~is_preview
    own_preview = Q(cellar=cellar.preview_cellar_id) & is_preview
    return Import.objects.filter(confirmed | own_preview)


def read_report(cellar: Cellar, import_: Import, *, user_id: int) -> dict[str, Any]:
    """Returns the report without another member's alerts, which are personal."""
    report = dict(import_.report)
    if report.get("alerts_for", cellar.owner_id) != user_id:
        report.pop("alerts", None)
    return report


def sum_imported(cellar: Cellar, import_: Import, *, now: datetime) -> Worth:
    ids = import_.bottles.filter(quantity__gt=0).values_list("pk", flat=True)
    return sum_worth(cellar, now=now, ids=ids)


class MemberQuestion(NamedTuple):
    """Whether a previewed file lists the bottles of another member. `name` is empty if we do not know who that is."""

    added_by: int | None
    name: str
    common_wines: int
    is_same: bool


def list_member_questions(cellar: Cellar, import_: Import) -> list[MemberQuestion]:
    """Returns the answered questions, and then the open ones: 1 query, or none if there are none."""
    same_as = import_.choices.get("same_as", ())
    common_wines = dict.fromkeys(same_as, 0) | dict(import_.report.get("common_wines", ()))
    names: dict[int | None, str] = {author.pk: author.name for author in cellar.authors.all()} if common_wines else {}
    return [MemberQuestion(pk, names.get(pk, ""), count, pk in same_as) for pk, count in common_wines.items()]


class MatchedWines(NamedTuple):
    """The wines of a previewed import, each with its name in the file. The others begin with their index."""

    matches: list[tuple[str, Wine]]
    guesses: list[tuple[int, str, Wine]]
    suggestions: list[tuple[int, str, list[Wine]]]


def list_matched_wines(import_: Import) -> MatchedWines:
    """Returns the wines that a preview has found: 1 query, or none if there are none."""
    links = {(_name_in_file(*bottle), wine_id) for *bottle, wine_id, _ in import_.links}
    wine_ids = {wine_id for _, wine_id in links} | {guess[-1] for guess in import_.guesses}
    suggestions = import_.report.get("suggestions", ())
    wine_ids.update(wine_id for *_, found in suggestions for wine_id in found)
    wines = Wine.objects.in_bulk(wine_ids) if wine_ids else {}
    return MatchedWines(
        [(name, wines[wine_id]) for name, wine_id in sorted(links) if wine_id in wines],
        [
            (number, _name_in_file(*bottle), wines[wine_id])
            for number, (*bottle, wine_id) in enumerate(import_.guesses)
            if wine_id in wines
        ],
        [
            (number, _name_in_file(*bottle), [wines[wine_id] for wine_id in found if wine_id in wines])
            for number, (*bottle, found) in enumerate(suggestions)
        ],
    )


def _name_in_file(name: str, vintage: int | None, non_vintage: bool, *_: object) -> str:
    return name_with_vintage(name, vintage, non_vintage=non_vintage)
