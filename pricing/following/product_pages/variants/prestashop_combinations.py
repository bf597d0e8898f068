"""Joins the combinations of a PrestaShop product, each of which is on a page of its own. Pure.

Asked for one that does not exist or is sold out, the shop shows another. So a price belongs to the options that its
page has chosen, never to those that we asked for.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import replace

from pricing.following.product_pages.addresses import chosen_options, options_in, split_address, with_options
from pricing.following.product_pages.markup.offers import MAX_VARIANTS
from pricing.following.product_pages.product import PageProduct, Variant
from pricing.names.damage import DAMAGED

MAX_MISSES = 10  # requests in a row that bring no new combination


def join_combinations(first: PageProduct, url: str, read: Callable[[str], PageProduct | None]) -> PageProduct:
    """Returns the product at `url` with all its combinations. Those that `read` cannot get have no price."""
    pages = _read_pages(first, read)
    variants = _without_shared_barcodes([page.variants[0] for page in pages])
    selected = variants[0] if _names_combination(url, first) else None
    others = {options_in(other.url): other for page in pages for other in page.other_combinations}
    variants += [other for other in others.values() if not _is_among(other, pages)]
    variants = [variant for variant in variants if not DAMAGED.search(variant.name)][:MAX_VARIANTS]
    return replace(
        first, variants=tuple(variants), selected=selected if selected in variants else None, other_combinations=()
    )


def _read_pages(first: PageProduct, read: Callable[[str], PageProduct | None]) -> list[PageProduct]:
    """Returns a page for each combination that we can reach."""
    pages, misses = [first], 0
    asked: set[str] = set()
    for url in _missing_addresses(pages):
        if len(asked) + 1 >= MAX_VARIANTS or misses >= MAX_MISSES:
            break
        if url in asked:
            continue
        asked.add(url)
        page = read(url)
        if page and _is_combination_of(first, page) and not _is_among(page.variants[0], pages):
            pages.append(page)
            misses = 0
        else:
            misses += 1
    return pages


def _missing_addresses(pages: list[PageProduct]) -> Iterator[str]:
    """Changes one option at a time, as a visitor does. If that fails, leaves the later ones to the shop."""
    for page in pages:  # which grows
        chosen = chosen_options(page.variants[0].url)
        for other in page.other_combinations:
            for url in (with_options(other.url, chosen | chosen_options(other.url)), other.url):
                if not _is_among(other, pages):
                    yield url


def _is_among(variant: Variant, pages: list[PageProduct]) -> bool:
    options = options_in(variant.url)
    return any(options <= options_in(page.variants[0].url) for page in pages)


def _is_combination_of(first: PageProduct, page: PageProduct) -> bool:
    is_same = page.name == first.name or bool(first.canonical_url and page.canonical_url == first.canonical_url)
    return is_same and len(page.variants) == 1 and bool(chosen_options(page.variants[0].url))


def _without_shared_barcodes(variants: list[Variant]) -> list[Variant]:
    """Removes the barcodes that several variants share.

    A combination without a barcode shows the product's, which would make a magnum the same wine as the bottle.
    """
    uses = Counter(variant.gtin for variant in variants)
    return [variant if uses[variant.gtin] == 1 else replace(variant, gtin="") for variant in variants]


def _names_combination(url: str, page: PageProduct) -> bool:
    """Returns whether the address asks for the combination that its page shows, and not just for the product."""
    link = page.variants[0].url
    if options_in(url):
        return options_in(url) == options_in(link)
    own_address = split_address(with_options(link, {}))
    return split_address(url) == own_address != split_address(page.canonical_url or url)
