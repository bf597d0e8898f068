"""Gives variations their product's new name. Pure.

WooCommerce renames variations with their product, and sends only the product's webhook.
"""

from __future__ import annotations

from dataclasses import replace

from pricing.following.shops.webhook_fields import ProductTexts
from pricing.names.listed import ListingDetails, read_listing


def rename(own: ProductTexts, name: str, *, old_name: str) -> ProductTexts:
    """Returns a variation's texts under its product's name. Without options, only its title may have its size."""
    if own.options:
        ending = " - " + ", ".join(option.values[0] for option in own.options)
        if own.title.endswith(ending):
            return own._replace(title=name + ending)
        return own._replace(title=name)

    has_old_name = bool(old_name) and own.title.startswith(old_name)
    has_new_name = own.title.startswith(name) and len(name) > len(old_name)
    if has_old_name and not has_new_name:
        return own._replace(title=name + own.title.removeprefix(old_name))
    return own


def guess_details(stored: ListingDetails, name: str) -> ListingDetails:
    """Returns roughly what a variation is under its product's name, if no webhook has told us its options."""
    old, new = read_listing(stored.title), read_listing(name)
    has_new_vintage = None not in (old.vintage, new.vintage) and old.vintage != new.vintage
    if has_new_vintage:
        return replace(stored, vintage=new.vintage)
    if old.name.startswith(new.name):  # the rest may be its options
        return stored
    return replace(stored, title=new.title, name=new.name)
