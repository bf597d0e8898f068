"""Describes a household's wine as a wish, for an alert that waits until a shop lists it."""

from __future__ import annotations

from dataclasses import replace

from alerts.labels import one_line
from alerts.saved_search import SavedSearch
from alerts.wishes import Wish
from pricing.names.bottle_sizes import format_size
from pricing.names.display_names import with_producer
from pricing.names.titles import clean_title
from winecellar.cellars.matching.candidates import BottleLabel


def search_for(label: BottleLabel, *, vintage: int | None = None, size_ml: int | None = None) -> SavedSearch:
    """Returns a wish for this vintage and size, or else for any. Leaves out a vintage that was typed into the name."""
    name = with_producer(label.name, label.producer)
    name = one_line(clean_title(name, has_vintage=True, size_ml=label.size_ml) or name)
    title = " ".join(filter(None, (name, str(vintage or ""), format_size(size_ml) if size_ml else "")))
    wish = Wish.read(label.name, producer=label.producer, category=label.category)
    wish = replace(wish, vintage=vintage, non_vintage=label.non_vintage, size_ml=size_ml or wish.size_ml)
    return SavedSearch.for_wish(title, wish)
