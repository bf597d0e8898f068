"""Tells an order's page what only the buyer's cellar knows."""

from django import template

from winecellar.web.deliveries import offers_undo

register = template.Library()
register.filter(offers_undo)
