"""Runs the site's search for the pages on which an owner chooses a wine: to add bottles, or to match them."""

from typing import Any

from django.http import HttpRequest
from django.utils import timezone

from pricing.search.query import Query
from pricing.search.results import list_results
from pricing.search.same_producer import keep_same_producer


def search_wines(request: HttpRequest, text: str, *, only_listed: bool = False) -> dict[str, Any]:
    """Returns the page's context. Each wine is one of the `rows`, and the household's come first."""
    if not text:
        return {"wine_search": ""}
    query = Query(text, one_per_family=True)
    results = list_results(query, user_id=request.user.pk, after=request.GET.get("after", ""), now=timezone.now())
    rows = [row for row in results.rows if row.listed or not only_listed]
    are_guesses = results.found.is_partial or results.found.corrected
    if are_guesses:
        of_producer = keep_same_producer([row.listed.wine.pk for row in rows if row.listed], text)
        rows = [row for row in rows if row.own or (row.listed and row.listed.wine.pk in of_producer)]
    return {"wine_search": text, "found": results.found, "rows": rows, "has_match": bool(rows) and not are_guesses}
