"""Tells by its codes whether a variant is still the one that a page had before. Pure.

Pasted pages keep the whole earlier reading. A shop's sitemap has thousands of pages, so it keeps only `Codes.key`.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from urllib.parse import parse_qsl, urlsplit

from pricing.following.product_pages.addresses import split_address
from pricing.following.product_pages.product import PageProduct, Variant

_LEADING_NUMBERS = re.compile(r"[0-9]+(?:-[0-9]+)?(?:-|$)")  # PrestaShop's are those of product and variant


@dataclass(frozen=True, slots=True)
class Codes:
    """What can identify a variant apart from its name. The last three are from its link. Each may be empty."""

    sku: str
    gtin: str
    query: str
    fragment: str
    slug: str

    @property
    def key(self) -> str:
        """Returns the codes as one text. It is stored, so a change would make every variant a stranger."""
        return " ".join(filter(None, (self.sku or self.gtin, self.query, self.fragment)))

    @property
    def lasting(self) -> tuple[object, ...]:
        """Returns those that change only with the variant, the most reliable first. A fragment has words."""
        return self.sku, self.gtin, dict(parse_qsl(self.query)), self.slug


def read_codes(variant: Variant, product: PageProduct) -> Codes:
    """Returns the codes that identify a variant: its SKU, its barcode and parts of its link.

    The end of a link counts if it can name a variant. The address of a whole product may be reworded.
    """
    link = urlsplit(variant.url)
    slug = split_address(variant.url)[0].rpartition("/")[2]
    has_own_path = len({split_address(other.url)[0] for other in product.variants}) > 1
    if not has_own_path:
        numbers = _LEADING_NUMBERS.match(slug)
        slug = numbers[0] if numbers else ""
    return Codes(variant.sku, variant.gtin, link.query, link.fragment, slug)


def find_by_codes(
    before: Codes, rivals: Sequence[Codes], product: PageProduct, candidates: Sequence[Variant]
) -> Variant | None:
    """Returns the only candidate with a code that told the variant from its `rivals` before."""
    for kind, code in enumerate(before.lasting):
        if not code or any(rival.lasting[kind] == code for rival in rivals):
            continue
        same = [variant for variant in candidates if read_codes(variant, product).lasting[kind] == code]
        if len(same) == 1:
            return same[0]
    return None


def find_by_key(key: str, product: PageProduct, candidates: Sequence[Variant]) -> Variant | None:
    """Returns the only candidate that has all the codes of a stored key."""
    same = [variant for variant in candidates if read_codes(variant, product).key == key]
    return same[0] if key and len(same) == 1 else None


def contradict(before: Codes, now: Codes) -> bool:
    """Returns whether a code has changed or gone."""
    return any(old and old != new for old, new in zip(before.lasting, now.lasting, strict=True))
