"""Links to the form for a note."""

from django import template

from winecellar.cellars.wine_page.actions import note_url

register = template.Library()
register.simple_tag(note_url)
