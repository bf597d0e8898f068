"""Finds the price list on a page that links files: the one that an operator has chosen, or its next edition.

`PriceSource.chosen_link` has that link's `url` and `text`, and the page's `others` at that time. An empty `url` means
that the operator wants the shop itself. `is_unchecked` is set until they have published a preview of a new choice.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from pricing.following import labels
from pricing.following.links.pages import FileLink, find_again
from pricing.following.shops.price_lists import NoPriceListError
from pricing.models import PriceSource


class LinkChoiceError(NoPriceListError):
    """An operator has to say which of a page's `links` is the price list."""

    def __init__(self, links: Sequence[FileLink]) -> None:
        super().__init__(labels.CHOOSE_LINK)
        self.links = links


def describe_choice(link: FileLink, links: Sequence[FileLink], *, is_unchecked: bool = False) -> dict[str, Any]:
    """Returns the value for `chosen_link`."""
    return {**link._asdict(), "others": [list(each) for each in links if each != link], "is_unchecked": is_unchecked}


def find_chosen(source: PriceSource, links: Sequence[FileLink]) -> dict[str, Any]:
    """Returns today's value for `chosen_link`. Raises NoPriceListError, or LinkChoiceError if we cannot tell."""
    chosen = source.chosen_link
    assert chosen is not None
    if not links:
        raise NoPriceListError(labels.PAGE_WITHOUT_FILES)
    link = find_again(FileLink(chosen["url"], chosen["text"]), [FileLink(*each) for each in chosen["others"]], links)
    if link is None:
        raise LinkChoiceError(links)
    return describe_choice(link, links, is_unchecked=chosen["is_unchecked"])
