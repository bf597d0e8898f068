"""Links to the form for a note."""

from django import template
from django.urls import reverse

from pricing.models import Wine
from winecellar.cellars.matching.candidates import BottleLabel
from winecellar.cellars.photos.label_details import LabelDetails

register = template.Library()


@register.simple_tag
def note_url(wine: BottleLabel | LabelDetails | Wine, vintage: int | str | None = None) -> str:
    """Returns the address of the form for a note on a wine."""
    fields = {"name": wine.name, "producer": wine.producer, "colour": wine.colour, "vintage": vintage}
    return reverse("note-new", query={name: value for name, value in fields.items() if value})
