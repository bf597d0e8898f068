"""Reads the results of the site's search from a response."""

from typing import Any

from pricing.selectors import ListedWine


def listed_in(response: Any) -> list[ListedWine]:
    return [row.listed for row in response.context["results"].rows]
